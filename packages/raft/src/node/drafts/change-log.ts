// Hot path: per read and write. Bench: apps/bench service. docs/internals/log-format.md has the formats.
import { isDeepStrictEqual } from "node:util";
import { serialize } from "node:v8";
import { readPartHead } from "../effects/parts.ts";
import { restoreValue } from "../objects/restore-value.ts";
import { classOf, StateCheck } from "../objects/state-check.ts";
import { DIRECT, type Fields, isObject } from "./access.ts";
import { Draft } from "./draft.ts";
import { ChangeEncoder, type Changes } from "./encode-changes.ts";
import { Journal } from "./journal.ts";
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
    try {
      const result = write(draft.root.view as State);
      draft.compareCopies();
      if (draft.changes.length === 0 && isNewState(result, draft)) {
        throw this.#toError(
          "the write has changed nothing, and returned a new state; change the state in place",
        );
      }
      text = encode(result);
    } finally {
      draft.isClosed = true;
      journal.rollBack(mark);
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
  /** Reads see these top-level fields, although the log has not added them yet. */
  #defaults: readonly (readonly [name: string, value: unknown])[] = [];

  /** `toError` creates the error of a write that breaks a rule. */
  constructor(state: State, toError: ToError) {
    this.#state = state;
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

  /** See `#defaults`. A field that the state has keeps its value. */
  setDefaults(defaults: readonly (readonly [name: string, value: unknown])[]): void {
    this.#defaults = defaults;
    this.#view = null;
  }

  /** Returns the state with its defaults. That may be a shallow copy. */
  withDefaults(): State {
    const missing = this.missingDefaults();
    return missing.length === 0 ? this.#state : { ...this.#state, ...Object.fromEntries(missing) };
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
    if (this.#defaults.length > 0) {
      for (const [name, value] of this.missingDefaults()) {
        draft.journal.set(this.#state, draft.root.kind, name, value);
      }
    }
    return draft;
  }

  missingDefaults(): (readonly [name: string, value: unknown])[] {
    return this.#defaults.filter(([name]) => !Object.hasOwn(this.#state, name));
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

/** Whether a result has the form of the state, with other contents. */
function isNewState(result: unknown, draft: Draft): boolean {
  const state = draft.root.view as Fields;
  if (!isObject(result) || draft.find(result) !== undefined || classOf(result) !== classOf(state)) {
    return false;
  }
  if (Array.isArray(result) && Array.isArray(state)) {
    return result.length > state.length && state.every((item, at) => item === result[at]);
  }
  const names = Object.keys(result);
  const hasSameType = (name: string): boolean =>
    Object.hasOwn(state, name) && typeOf((result as Fields)[name]) === typeOf(state[name]);
  const differs = (name: string): boolean => {
    const [given, own] = [(result as Fields)[name], state[name]];
    return given !== own && !isDeepStrictEqual(withoutViews(given), withoutViews(own));
  };
  return (
    result instanceof Map ||
    result instanceof Set ||
    (names.every(hasSameType) && names.length === Object.keys(state).length && names.some(differs))
  );
}

function typeOf(value: unknown): string {
  return isObject(value) ? classOf(value) : typeof value;
}
