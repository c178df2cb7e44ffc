import type { CommandTable } from "@dt/rpc";
import { PartitionState } from "../partition/partition-state.ts";
import { Partition } from "./partition.ts";
import type { PartitionGroup } from "./partition-group.ts";
import { DEFAULT_PARTITION_OPTIONS, type PartitionOptions } from "./partition-options.ts";
import { RaftError } from "@dt/raft";
import { MqCommand } from "../command/numbers.ts";
import { MqError } from "../errors.ts";
import { rejectionReason, type RejectionCode } from "../rejection.ts";
import type { BatchWaiter } from "./produce/batch-waiter.ts";

// Hot path: per batch of a caller in this process.

/** Settles a promise with what becomes of a batch, or when the time is over. */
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

/** What `addGroup` of @dt/raft takes of a partition. */
export interface PartitionParts {
  readonly stateMachine: PartitionState;
  commands(table: CommandTable, group: PartitionGroup): void;
  onLeading(term: number | null): void;
}

/** The partitions of one server: a reader gets the messages of several with one request. */
export class PartitionHost {
  readonly #partitions = new Map<number, Partition>();
  readonly #hasSpace: () => boolean;

  /**
   * While `hasSpace` says no, the partitions with a replica here refuse messages with DT_MQ_NO_SPACE, and everything else goes on.
   * It is asked for each batch. Default: there is always space.
   */
  constructor(hasSpace: () => boolean = () => true) {
    this.#hasSpace = hasSpace;
  }

  /** Once for each start of a group. `options` is asked whenever they matter: they may change. */
  parts(options: () => PartitionOptions = () => DEFAULT_PARTITION_OPTIONS): PartitionParts {
    const stateMachine = new PartitionState(this.#hasSpace);
    let partition: Partition | null = null;
    return {
      stateMachine,
      commands: (table, group) => {
        this.forgetStopped();
        partition = new Partition(group, stateMachine, options);
        this.#partitions.set(group.groupId, partition);
        partition.addCommands(table, this.#find);
      },
      onLeading: (term) => partition?.onLeading(term),
    };
  }

  /**
   * Stores a batch without a call over the network, and resolves with its first offset. The bytes are copied before it returns.
   * Null when this node does not lead the partition: then nothing has happened. Rejects with an MqError for a batch that is refused,
   * and with a RaftError that tells whether it may be stored all the same.
   */
  produce(groupId: number, batch: Buffer, timeoutMs: number): Promise<number> | null {
    const partition = this.#find(groupId);
    return partition?.isLeading === true
      ? new Promise((resolve, reject) => {
          partition.produce(new LocalBatch(resolve, reject, timeoutMs), batch);
        })
      : null;
  }

  /** The first message that readers of a partition get, as far as this node knows; null for one that is not here. */
  startOffset(groupId: number): number | null {
    return this.#find(groupId)?.state.startOffset ?? null;
  }

  /** Lets go of the partitions whose groups have ended here. Each start of a group does it, too. */
  forgetStopped(): void {
    for (const [groupId, { isStopped }] of this.#partitions) {
      if (isStopped) {
        this.#partitions.delete(groupId);
      }
    }
  }

  readonly #find = (groupId: number): Partition | null => {
    const partition = this.#partitions.get(groupId) ?? null;
    return partition?.isStopped === true ? null : partition;
  };
}
