// Hot path: per turn. Bench: apps/bench raft. No promises except for log reads.
import { InputKind, type Input } from "../../core/input.ts";
import { type Message, MessageKind, type NodeId } from "../../core/message.ts";
import type { LogReadRequest, Output } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { isDamage } from "../../log/raft-log.ts";
import type { DiskHandover } from "../disk/disk-handover.ts";
import type { GroupAvailability } from "../group-availability.ts";
import type { BaseGroupConfig, GroupDeps } from "../group-config.ts";
import type { ReadQueue } from "./read-queue.ts";
import type { RaftTransport } from "../transport.ts";
import type { WriteStage } from "./write-stage.ts";

export interface OutputTargets {
  readonly core: RaftCore;
  readonly config: Pick<BaseGroupConfig<never>, "groupId" | "incarnation" | "log">;
  readonly deps: GroupDeps;
  /** Provides the error for reads whose leader stepped down. */
  readonly availability: GroupAvailability;
  readonly writes: WriteStage;
  readonly reads: ReadQueue;
  readonly disk: DiskHandover;
  /** Feeds results back to the core. */
  readonly onInput: (input: Input) => void;
  readonly onUnreachable: (peer: NodeId) => void;
  /** A log entry is corrupt or unreadable. The read began at `index`. */
  readonly onDamaged: (error: unknown, index: number) => void;
}

/** Executes the core's output: disk writes, messages, log reads and read grants. */
export class OutputExecutor {
  readonly #to: OutputTargets;
  /** Cached fields for the per-message and per-write path. */
  readonly #groupId: number;
  readonly #incarnation: number | undefined;
  readonly #transport: RaftTransport;
  readonly #writes: WriteStage;
  /** Batches read from the log for followers. The next turn's messages use them. */
  #read: EntryBatch[] | null = null;
  /** A reader is waiting for entries to be applied here. Append responses report this to the leader. */
  isAwaited = false;

  constructor(targets: OutputTargets) {
    this.#to = targets;
    this.#groupId = targets.config.groupId;
    this.#incarnation = targets.config.incarnation;
    this.#transport = targets.deps.transport;
    this.#writes = targets.writes;
  }

  execute(output: Output): void {
    if (output.write !== null) {
      this.#writes.submit(output.write);
    }
    for (const message of output.messages) {
      this.send(message);
    }
    for (const request of output.logReads) {
      this.#readLog(request);
    }
    for (const { token, index } of output.readGrants) {
      this.#to.reads.grant(token, index);
    }
    for (const { token } of output.readDrops) {
      this.#to.reads.drop(token, this.#to.availability.notLeader);
    }
    if (output.proposeDrops.length > 0) {
      // Batches are sealed at the core's last index right before the step, so a drop is a bug.
      const { length } = output.proposeDrops;
      throw new Error(`the core dropped ${length} batches of group ${this.#groupId}`);
    }
  }

  /** Called after all messages of the turn have been sent. */
  endTurn(): void {
    if (this.#read !== null) {
      for (const { memory } of this.#read) {
        memory?.release();
      }
      this.#read = null;
    }
  }

  send(message: Message): void {
    const isUrgent = message.kind === MessageKind.append && this.#to.core.isUrgent(message.to);
    if (
      !this.#transport.send(this.#groupId, this.#complete(message), this.#incarnation, isUrgent)
    ) {
      this.#to.onUnreachable(message.to);
    }
  }

  /** Adds the fields that the core does not know. */
  #complete(message: Message): Message {
    if (message.kind === MessageKind.heartbeatReply) {
      return this.#to.disk.withDiskStatus(message);
    }
    if (message.kind === MessageKind.heartbeat) {
      return this.#to.disk.withRetention(message);
    }
    return this.isAwaited && message.kind === MessageKind.appendReply
      ? { ...message, isCommitAwaited: true }
      : message;
  }

  #readLog(request: LogReadRequest): void {
    const { config, deps, onInput, onDamaged } = this.#to;
    const { to, firstIndex, lastIndex, maxBytes } = request;
    config.log.read(firstIndex, lastIndex, maxBytes).then(
      (batches) => {
        if (deps.transport.encodesAtOnce === true) {
          (this.#read ??= []).push(...batches);
        }
        onInput({ kind: InputKind.logRead, to, firstIndex, batches });
      },
      (error: unknown) => {
        const facts = { groupId: config.groupId, peer: to, firstIndex, err: error };
        deps.logger.error(facts, "failed to read the log for a follower");
        onInput({ kind: InputKind.logRead, to, firstIndex, batches: [] });
        if (isDamage(error)) {
          onDamaged(error, firstIndex);
        }
      },
    );
  }
}
