// Hot path: per write. Bench: apps/bench service. docs/internals/log-format.md has the formats.
import { buffer } from "node:stream/consumers";
import { serialize } from "node:v8";
import { crc32 } from "node:zlib";
import { decodeJson, encodeJson } from "@dt/codec/internal";
import { CHANGES_LEVEL } from "../../entry/level-payload.ts";
import { RaftError } from "../../errors.ts";
import { ChangeLog, type PendingParts } from "../../node/drafts/change-log.ts";
import { type FieldTree, nameOf } from "../../node/drafts/initial-fields.ts";
import { inspectState } from "../../node/objects/inspect-state.ts";
import { snapshotOf } from "../../node/objects/object-snapshot.ts";
import { restoreValue } from "../../node/objects/restore-value.ts";
import type { EntryCursor } from "../../node/pipeline/entry-cursor.ts";
import type { SnapshotSource } from "../../node/state-machine.ts";
import { comparedPart, DECLINED, type Outcome, outcomeOfThrown } from "./outcome.ts";

/** The `bizType` of an entry. */
export const EntryKind = { command: 0, changes: 1, part: 2 } as const;

/** The outcome of a command, or the fields that the state has from this entry on. */
export type Note = readonly [commandCrc: number, text: string] | { readonly fields: FieldTree };

type Apply<State> = (
  state: State,
  command: unknown,
  entry: { readonly timestampMs: number },
) => unknown;

type Snapshot<State> = [
  format: number,
  checksum: number,
  state: State,
  fields: FieldTree,
  head?: string,
  pendingParts?: PendingParts | null,
];

const COMMANDS_FORMAT = 1;
const CHANGES_FORMAT = 2;
const DIGEST_BUDGET = 20_000;
const NO_OUTCOME: Outcome = { text: "", commandCrc: 0 };

/** A write has stored what a snapshot cannot hold, or has returned a new state. */
export class BrokenRule extends TypeError {}

export function invalid(problem: string): RaftError {
  return new RaftError({ code: "DT_RAFT_OPTIONS", problems: [problem] });
}

export function invalidState(problem: string): RaftError {
  return invalid(`the state cannot be saved: ${problem}`);
}

/** The state of `createStateMachine` on one member. The log has commands below `CHANGES_LEVEL`, and their changes from there on. */
export class ObjectReplica<State extends object> {
  readonly log: ChangeLog<State, Note>;
  /** The user's `apply`. */
  readonly run: Apply<State>;
  /** The last command that this process has run from the log. */
  commandIndex = 0;
  /** False after a snapshot has failed because of what a logged command has stored. Such a state is rebuilt from the whole log. */
  canSave = true;
  readonly #level: () => number;
  #checksum = 0;

  /** `initial` is the serialized initial state. `level` returns the feature level at the applied index. */
  constructor(initial: Buffer, run: Apply<State>, level: () => number) {
    this.#level = level;
    this.run = run;
    this.log = new ChangeLog(
      () => restoreValue(initial) as State,
      (problem) => new BrokenRule(problem),
    );
  }

  get logsChanges(): boolean {
    return this.#level() >= CHANGES_LEVEL;
  }

  /** The log has no state yet, or one without the fields that this version adds. */
  get needsFields(): boolean {
    return this.log.head === "" || this.log.hasNewFields;
  }

  apply(entry: EntryCursor): Outcome {
    const { bizType, buf, start, end } = entry;
    if (bizType === EntryKind.command) {
      // The leader has proposed it just before the level rose. Its changes would be missing in the whole state that follows.
      return entry.level < CHANGES_LEVEL ? this.#count(this.#runCommand(entry)) : DECLINED;
    }
    if (bizType === EntryKind.part) {
      this.log.applyPart(buf, start, end);
      return DECLINED;
    }
    const note = this.log.apply(buf, start, end);
    if (note === null) {
      return DECLINED;
    }
    if ("fields" in note) {
      // The first such entry has the leader's state, which replaces any difference.
      this.#checksum = 0;
      this.log.fields = note.fields;
      return NO_OUTCOME;
    }
    return this.#count({ text: note[1], commandCrc: note[0] });
  }

  digest(): string {
    const { head, state } = this.log;
    const checksum = this.#checksum;
    return head === ""
      ? String(checksum)
      : `${checksum}/${inspectState(state, DIGEST_BUDGET, checksum).checksum}`;
  }

  takeSnapshot(level: number): SnapshotSource {
    const { state, head, pendingParts, fields } = this.log;
    const snapshot: Snapshot<State> =
      level < CHANGES_LEVEL
        ? [COMMANDS_FORMAT, this.#checksum, state, fields.map((entry) => nameOf(entry))]
        : [CHANGES_FORMAT, this.#checksum, state, fields, head, pendingParts];
    this.canSave = true;
    return snapshotOf(
      state,
      () => serialize(snapshot),
      (problem) => {
        this.canSave = false;
        return invalidState(problem);
      },
    );
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    const saved = restoreValue(await buffer(chunks));
    if (!Array.isArray(saved) || (saved[0] !== COMMANDS_FORMAT && saved[0] !== CHANGES_FORMAT)) {
      throw invalid("the snapshot belongs to another state machine, or to a later version of dt");
    }
    const [format, checksum, state, fields, head = "", parts = null] = saved as Snapshot<State>;
    Object.assign(this.log, { state, head, pendingParts: parts, fields });
    this.#checksum = checksum;
    if (format === COMMANDS_FORMAT) {
      // The commands that follow have run on a state with the new fields.
      this.log.fields = this.log.addNewFields(state);
    }
  }

  #runCommand({ buf, start, end, timestampMs, index }: EntryCursor): Outcome {
    const { state } = this.log;
    const commandCrc = crc32(buf.subarray(start, end));
    this.commandIndex = index;
    // This discards the view.
    this.log.state = state;
    try {
      const result = this.run(state, decodeJson(buf, start, end), { timestampMs });
      return { text: encodeJson(result, "the result", TypeError), commandCrc };
    } catch (error) {
      return outcomeOfThrown(error, commandCrc);
    }
  }

  #count(outcome: Outcome): Outcome {
    this.#checksum = crc32(`${comparedPart(outcome)}\n`, this.#checksum);
    return outcome;
  }
}
