// Hot path: per read and write. Bench: apps/bench service. docs/internals/log-format.md has the formats.
import { serialize } from "node:v8";
import { readPartHead } from "../effects/parts.ts";
import { restoreValue } from "../objects/restore-value.ts";
import { StateCheck } from "../objects/state-check.ts";
import { DIRECT, type Fields, Kind } from "./access.ts";
import { Draft } from "./draft.ts";
import { ChangeEncoder, type Changes } from "./encode-changes.ts";
import {
  type FieldPath,
  fieldsOf,
  type FieldTree,
  mergeFields,
  objectAt,
} from "./initial-fields.ts";
import { Journal } from "./journal.ts";
import { fieldsOfNewState, hasFields } from "./new-state.ts";
import { replayChanges } from "./replay-changes.ts";
import { withoutViews } from "./without-views.ts";

/** Starts an entry that has the whole state. */
const WHOLE = "=";
const WHOLE_BYTE = WHOLE.charCodeAt(0);

type Head<Note> = readonly [after: string | null, seed: string, note: Note];
type ToError = (message: string) => Error;

/** The parts of an entry that have been applied. A snapshot must have them. */
export type PendingParts = readonly [seed: string, parts: Buffer[]];

/** Prepares entries that each apply after the one before. A `Note` is JSON, which `ChangeLog.apply` returns. */
export class ChangeBatch<State extends object, Note> {
  readonly #state: State;
  readonly #journal: Journal;
  readonly #toError: ToError;
  #after: string;
  #changes: Changes | null = null;

  constructor(state: State, journal: Journal, after: string, toError: ToError) {
    this.#state = state;
    this.#journal = journal;
    this.#after = after;
    this.#toError = toError;
  }

  /** Runs a write on a draft, and returns its encoded result. If this throws, the next entry has no changes. */
  run(write: (state: State) => unknown, encode: (result: unknown) => string): string {
    const journal = this.#journal;
    const { mark } = journal;
    const draft = new Draft(this.#state, journal);
    let text: string;
    let differing: Fields | null;
    try {
      const result = write(draft.root.view as State);
      draft.compareCopies();
      differing = fieldsOfNewState(result, draft);
      text = encode(result);
    } finally {
      draft.isClosed = true;
      journal.rollBack(mark);
    }
    // A write may return the state as it was before.
    if (
      differing !== null &&
      (draft.changes.length === 0 || !hasFields(this.#state, differing, journal))
    ) {
      throw this.#toError("the write returned a new state; change the state in place");
    }
    if (draft.changes.length > 0) {
      const changes = new ChangeEncoder(draft, this.#unsavable).encode();
      // Later writes must see what the replicas will have, and none of the user's own objects.
      try {
        replayChanges(this.#state, changes, journal);
      } catch (error) {
        journal.rollBack(mark);
        throw error;
      }
      this.#changes = changes;
    }
    return text;
  }

  /** Returns the entry with the changes of the last `run`. */
  entry(seed: string, note: Note): Buffer {
    const head: Head<Note> = [this.#after, seed, note];
    const changes = this.#changes;
    this.#after = seed;
    this.#changes = null;
    return Buffer.from(JSON.stringify(changes === null ? head : [...head, ...changes]));
  }

  /** Returns an entry that replaces the state. It must be alone in its batch. Throws if a snapshot could not hold that state. */
  wholeEntry(seed: string, note: Note, state: object): Buffer {
    const head: Head<Note> = [this.#after, seed, note];
    const bytes = serialized(state, this.#unsavable);
    return Buffer.concat([Buffer.from(`${WHOLE}${JSON.stringify(head)}\n`), bytes]);
  }

  readonly #unsavable = (problem: string): Error => this.#toError(unsavable(problem));
}

/**
 * State in memory whose log has the changes of each write. Only the leader runs a write. The first entry has the whole state, so no
 * replica depends on the initial state of its own code.
 */
export class ChangeLog<State extends object, Note> {
  /** The seed of the last applied entry; empty before the first. */
  head = "";
  pendingParts: PendingParts | null = null;
  readonly #toError: ToError;
  #state: State;
  #view: State | null = null;
  /** The fields of every initial state that the log knows. Each is added only once, so a write can delete it. */
  #fields: FieldTree;
  readonly #ownFields: FieldTree;
  /** `#fields` with `#ownFields`. */
  #allFields: FieldTree;
  /** The other fields of this version's initial state. Reads see them before the log has added them. */
  #newFields: (FieldPath & { readonly value: unknown })[] = [];
  readonly #initial: () => State;

  /** `initial` creates this version's initial state. `toError` creates the error of a write that breaks a rule. */
  constructor(initial: () => State, toError: ToError) {
    this.#initial = initial;
    this.#state = initial();
    this.#ownFields = fieldsOf(this.#state);
    this.#fields = this.#ownFields;
    this.#allFields = this.#ownFields;
    this.#toError = toError;
  }

  /** The state itself, for snapshots and for the replay of inputs. No other code of the user may get it. */
  get state(): State {
    return this.#state;
  }

  set state(state: State) {
    this.#state = state;
    this.#view = null;
  }

  /** A read-only view of the state. */
  get view(): State {
    if (this.#view === null) {
      const draft = this.#draft();
      draft.isClosed = true;
      this.#view = draft.root.view as State;
    }
    return this.#view;
  }

  /** See `#fields`. The entry that adds fields must list them in its note, and a snapshot must have them. */
  get fields(): FieldTree {
    return this.#fields;
  }

  set fields(fields: FieldTree) {
    const added: FieldPath[] = [];
    this.#fields = fields;
    this.#allFields = mergeFields(fields, this.#ownFields, added);
    const initial = added.length === 0 ? {} : this.#initial();
    this.#newFields = added.flatMap(({ parents, name }) => {
      const object = objectAt(initial, parents) ?? {};
      // A name that differs with each call of `initial` is not a field.
      return Object.hasOwn(object, name) ? { parents, name, value: object[name] } : [];
    });
    this.#view = null;
  }

  get hasNewFields(): boolean {
    return this.#allFields !== this.#fields;
  }

  /** Gives `state`, or its draft, the new fields that it lacks. Returns the next value of `fields`. */
  addNewFields(state: State): FieldTree {
    this.#forMissingFields(state, (object, name, value) => (object[name] = value));
    return this.#allFields;
  }

  /** A deep copy of the state. Throws if a snapshot could not hold it. */
  copy(): State {
    const bytes = serialized(this.#state, (problem) => this.#toError(unsavable(problem)));
    return restoreValue(bytes) as State;
  }

  /** Runs `query` on a draft, and undoes its changes. */
  read<T>(query: (state: State) => T): T {
    const draft = this.#draft();
    try {
      return withoutViews(query(draft.root.view as State));
    } finally {
      draft.isClosed = true;
      draft.journal.rollBack(0);
    }
  }

  /** Lets `fill` prepare entries, and then undoes their changes. */
  prepare(fill: (batch: ChangeBatch<State, Note>) => void): void {
    const journal = new Journal();
    try {
      fill(new ChangeBatch(this.#state, journal, this.head, this.#toError));
    } finally {
      journal.rollBack(0);
    }
  }

  applyPart(buf: Buffer, start: number, end: number): void {
    const part = readPartHead(buf, start, end);
    if (part?.number === 0) {
      this.pendingParts = [part.seed, []];
    }
    const [seed, parts] = this.pendingParts ?? ["", []];
    if (part?.seed === seed && part.number === parts.length) {
      parts.push(Buffer.from(part.bytes));
    }
  }

  /** Returns the entry's note, or null if the entry was prepared on another state. That depends only on the log. */
  apply(buf: Buffer, start: number, end: number): Note | null {
    const last = readPartHead(buf, start, end);
    if (last !== null) {
      const [seed, parts] = this.pendingParts ?? ["", []];
      this.pendingParts = null;
      const whole = last.seed === seed && last.number === parts.length && Buffer.concat(parts);
      return whole === false ? null : this.apply(whole, 0, whole.length);
    }
    const isWhole = buf[start] === WHOLE_BYTE;
    const textEnd = isWhole ? buf.indexOf("\n", start) : end;
    const text = buf.toString("utf8", isWhole ? start + 1 : start, textEnd);
    const entry = JSON.parse(text) as readonly [...Head<Note>, ...Partial<Changes>];
    const [after, seed, note, objects, changes] = entry;
    if (after !== this.head) {
      return null;
    }
    if (isWhole) {
      this.#state = restoreValue(buf.subarray(textEnd + 1, end)) as State;
    } else if (objects !== undefined && changes !== undefined) {
      replayChanges(this.#state, [objects, changes], DIRECT);
    }
    this.head = seed;
    this.pendingParts = null;
    this.#view = null;
    return note;
  }

  #draft(): Draft {
    const draft = new Draft(this.#state, new Journal());
    if (this.hasNewFields) {
      this.#forMissingFields(this.#state, (object, name, value) =>
        draft.journal.set(object, Kind.object, name, value),
      );
    }
    return draft;
  }

  #forMissingFields(
    state: State,
    add: (object: Fields, name: string, value: unknown) => unknown,
  ): void {
    for (const { parents, name, value } of this.#newFields) {
      const object = objectAt(state, parents);
      if (object !== null && !Object.hasOwn(object, name)) {
        add(object, name, value);
      }
    }
  }
}

function unsavable(problem: string): string {
  return `the state cannot be saved: ${problem}`;
}

function serialized(state: object, toError: ToError): Buffer {
  const problem = new StateCheck(state).step(Infinity);
  if (problem !== null) {
    throw toError(problem);
  }
  return serialize(state);
}
