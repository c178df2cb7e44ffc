// Hot path: per write. Bench: apps/bench service.
import { crc32 } from "node:zlib";
import { decodeJson, encodeJson, messageOf } from "@dt/codec/internal";
import { RaftError } from "../../errors.ts";
import type { ChangeBatch } from "../../node/drafts/change-log.ts";
import {
  type EffectJob,
  EffectQueue,
  type Effects,
  type EffectSource,
} from "../../node/effects/effect-queue.ts";
import { snapshotPauseOf } from "../../node/objects/object-snapshot.ts";
import type { RaftGroup } from "../../node/raft-group.ts";
import type { Proposal } from "../../node/state-machine.ts";
import { BrokenRule, EntryKind, type Note, type ObjectReplica } from "./object-replica.ts";
import { commandFailed, type Outcome, outcomeOfThrown, withCause } from "./outcome.ts";

/** A command, or the entry with the whole state or its new fields if `command` is null. */
class Job implements EffectJob<Outcome, never> {
  readonly command: Buffer | null;
  readonly proposal: Proposal<Outcome>;
  readonly bytes: number;
  readonly isAlone: boolean;
  readonly isOver = false;
  /** The unexpected error of the last run. */
  cause: unknown = undefined;

  constructor(command: Buffer | null, proposal: Proposal<Outcome>) {
    this.command = command;
    this.proposal = proposal;
    this.bytes = command?.length ?? 0;
    this.isAlone = command === null;
  }

  succeed(outcome: Outcome, index: number): unknown {
    const { cause } = this;
    return this.proposal.succeed(cause === undefined ? outcome : withCause(outcome, cause), index);
  }

  fail(error: RaftError): unknown {
    return this.proposal.fail(error);
  }
}

/** Runs the commands of `createStateMachine` on the leader, and proposes their changes. */
export class CommandWriter<State extends object> implements EffectSource<Job, never> {
  readonly partType: number = EntryKind.part;
  readonly #group: RaftGroup<Outcome>;
  readonly #replica: ObjectReplica<State>;
  readonly #queue: EffectQueue<Job, Outcome>;
  #seeds = 0;

  constructor(group: RaftGroup<Outcome>, replica: ObjectReplica<State>) {
    this.#group = group;
    this.#replica = replica;
    this.#queue = new EffectQueue<Job, Outcome>(group, this);
  }

  get effectsType(): number | null {
    return this.#replica.logsChanges ? EntryKind.changes : null;
  }

  propose(bizType: number, command: Buffer, proposal: Proposal<Outcome>): void {
    if (bizType === EntryKind.command) {
      this.#queue.add(new Job(Buffer.from(command), proposal));
    } else {
      const { groupId, logLevel: level } = this.#group;
      const facts = { groupId, index: 0, kind: `bizType ${bizType}`, level, version: "" };
      proposal.fail(new RaftError({ code: "DT_RAFT_ENTRY_UNKNOWN", ...facts }));
    }
  }

  firstJob(fail: (error: RaftError) => void): Job | null {
    const replica = this.#replica;
    return replica.logsChanges && replica.needsFields
      ? new Job(null, { succeed() {}, fail })
      : null;
  }

  pauseMs({ isAlone }: Job): number {
    const { head, state } = this.#replica.log;
    return isAlone && head === "" ? snapshotPauseOf(state) : 0;
  }

  prepare(_: Job, fill: (run: (job: Job) => Effects | null) => void): void {
    const timestampMs = this.#group.timestampMs();
    this.#replica.log.prepare((batch) => fill((job) => this.#run(job, batch, timestampMs)));
  }

  onFault(cause: unknown): RaftError {
    return commandFailed(cause, false);
  }

  #fieldsEntry(batch: ChangeBatch<State, Note>, seed: string): Buffer {
    const { log } = this.#replica;
    if (log.head !== "") {
      let { fields } = log;
      batch.run((state) => void (fields = log.addNewFields(state)), encodeResult);
      return batch.entry(seed, { fields });
    }
    try {
      // New fields follow in the next entry.
      return batch.wholeEntry(seed, { fields: log.fields }, log.state);
    } catch (cause) {
      // No snapshot has succeeded since a command stored that value, so the log still has the command.
      const remedy = "change apply to store plain data there, and restart all nodes";
      throw new BrokenRule(`${messageOf(cause)}; an earlier command has stored it, so ${remedy}`, {
        cause,
      });
    }
  }

  #run(job: Job, batch: ChangeBatch<State, Note>, timestampMs: number): Effects | null {
    const group = this.#group;
    const replica = this.#replica;
    const { command, proposal } = job;
    // One process leads in a term, so no other entry has this seed.
    const seed = `${group.term}.${++this.#seeds}`;
    if (command === null) {
      return { bizType: EntryKind.changes, seed, payload: this.#fieldsEntry(batch, seed) };
    }
    if ((proposal.onlyInTerm ?? group.term) !== group.term) {
      job.fail(new RaftError({ code: "DT_RAFT_NOT_LEADER", leader: group.leader() }));
      return null;
    }
    if (!replica.logsChanges) {
      return { bizType: EntryKind.command, seed: "", payload: command };
    }
    const commandCrc = crc32(command);
    let text: string;
    job.cause = undefined;
    try {
      const input = decodeJson(command, 0, command.length);
      text = batch.run((state) => replica.run(state, input, { timestampMs }), encodeResult);
    } catch (error) {
      ({ text, cause: job.cause } = outcomeOfThrown(error, commandCrc));
    }
    return { bizType: EntryKind.changes, seed, payload: batch.entry(seed, [commandCrc, text]) };
  }
}

function encodeResult(result: unknown): string {
  return encodeJson(result, "the result", TypeError);
}
