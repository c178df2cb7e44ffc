import { CommandTable, type Handler, Status } from "@dt/rpc";
import { PartitionState } from "../partition/partition-state.ts";
import { Partition, PARTITION_COMMANDS } from "./partition.ts";
import type { PartitionGroup, PartitionHooks } from "./partition-group.ts";
import { DEFAULT_PARTITION_OPTIONS, type PartitionOptions } from "./partition-options.ts";
import { RaftError } from "@dt/raft";
import { MqCommand } from "../command/numbers.ts";
import { MqError } from "../errors.ts";
import { rejectionReason, type RejectionCode } from "../rejection.ts";
import type { BatchWaiter } from "./produce/batch-waiter.ts";

// Hot path: per batch of a caller in this process.

/** Settles a promise with the outcome of a batch, or rejects it on timeout. */
class LocalBatch implements BatchWaiter {
  readonly #resolve: (offset: number) => void;
  readonly #reject: (error: Error) => void;
  readonly #timer: NodeJS.Timeout;

  constructor(
    resolve: (offset: number) => void,
    reject: (error: Error) => void,
    timeoutMs: number,
  ) {
    this.#resolve = resolve;
    this.#reject = reject;
    this.#timer = setTimeout(expire, timeoutMs, this);
  }

  succeed(offset: number): void {
    clearTimeout(this.#timer);
    this.#resolve(offset);
  }

  fail(error: RaftError): void {
    clearTimeout(this.#timer);
    this.#reject(error);
  }

  reject(code: RejectionCode): void {
    clearTimeout(this.#timer);
    this.#reject(new MqError({ code, reason: rejectionReason(code) }));
  }
}

function expire(batch: LocalBatch): void {
  batch.fail(new RaftError({ code: "DT_RAFT_OUTCOME_UNKNOWN", command: MqCommand.produce }));
}

/** The parts of a partition, for `addGroup` of `dt/raft`. */
export interface PartitionParts {
  readonly stateMachine: PartitionState;
  commands(table: CommandTable, group: PartitionGroup): void;
  onLeading(term: number | null): void;
}

/** Hosts the partitions of one server, so that a consumer can fetch from several of them in one request. */
export class PartitionHost {
  /** The handlers that all partitions share. Wrap them before the first partition starts. @internal */
  readonly handlers: CommandTable = new CommandTable();
  readonly #partitions = new Map<number, Partition>();
  readonly #hasSpace: () => boolean;
  readonly #spareBytes: (() => number | undefined) | undefined;
  /** The number of partitions at which a start looks for stopped ones. */
  #sweepAt = 0;

  /**
   * `hasSpace` is called for each batch. While it returns false, partitions continue without their replica on this node.
   * If they need it for a quorum, they reject messages with DT_MQ_NO_SPACE. Default: always true.
   *
   * `spareBytes` returns the disk space that compaction may use. Default: unknown.
   */
  constructor(hasSpace: () => boolean = () => true, spareBytes?: () => number | undefined) {
    this.#spareBytes = spareBytes;
    this.#hasSpace = hasSpace;
    for (const command of PARTITION_COMMANDS) {
      this.handlers.on(command, (request, body, start, end) => {
        const partition = this.#partitions.get(request.groupId);
        if (partition === undefined) {
          request.fail(Status.groupStopped, "DT_RPC_GROUP_STOPPED", "the partition has stopped");
        } else {
          partition.serve(command, request, body, start, end, this.#find);
        }
      });
    }
  }

  /** Call once per start of a partition's raft group. `options` is called on every use, so the options may change. */
  parts(
    options: () => PartitionOptions = () => DEFAULT_PARTITION_OPTIONS,
    hooks: PartitionHooks = {},
  ): PartitionParts {
    const stateMachine = new PartitionState(this.#hasSpace, this.#spareBytes);
    let partition: Partition | null = null;
    return {
      stateMachine,
      commands: (table, group) => {
        // Sweeping only after some growth keeps the start of many partitions linear.
        if (this.#partitions.size >= this.#sweepAt) {
          this.forgetStopped();
        }
        partition = new Partition(group, stateMachine, options, hooks);
        this.#partitions.set(group.groupId, partition);
        for (const command of PARTITION_COMMANDS) {
          table.on(command, this.handlers.find(command) as Handler);
        }
      },
      onLeading: (term) => partition?.onLeading(term),
    };
  }

  /**
   * Stores a batch without an RPC and resolves with its first offset. The bytes are copied before this returns.
   * Returns null and does nothing if this node is not the partition's leader. Rejects with an MqError if the
   * batch is rejected, or with a RaftError that indicates whether it may have been stored.
   */
  produce(groupId: number, batch: Buffer, timeoutMs: number): Promise<number> | null {
    const partition = this.#find(groupId);
    return partition?.isLeading === true
      ? new Promise((resolve, reject) => {
          partition.produce(new LocalBatch(resolve, reject, timeoutMs), batch);
        })
      : null;
  }

  /** Returns the start offset of the local replica, or null if this node does not host the partition. */
  startOffset(groupId: number): number | null {
    return this.#find(groupId)?.state.startOffset ?? null;
  }

  /** Returns the approximate size of the local replica's messages, or null if this node does not host the partition. */
  retainedBytes(groupId: number): number | null {
    return this.#find(groupId)?.state.retainedBytes ?? null;
  }

  /** Releases the partitions whose raft groups have stopped on this node, or only the one with `groupId`. Also runs from time to time when a group starts. */
  forgetStopped(groupId?: number): void {
    for (const id of groupId === undefined ? this.#partitions.keys() : [groupId]) {
      if (this.#partitions.get(id)?.isStopped === true) {
        this.#partitions.delete(id);
      }
    }
    this.#sweepAt = Math.floor(this.#partitions.size * 1.1);
  }

  readonly #find = (groupId: number): Partition | null => {
    const partition = this.#partitions.get(groupId) ?? null;
    return partition?.isStopped === true ? null : partition;
  };
}
