// Recognizes a write that returns a new state, as a reducer does. Its caller would otherwise believe that the state has changed.
import { isDeepStrictEqual } from "node:util";
import { classOf } from "../objects/state-check.ts";
import { type Fields, isObject, Kind } from "./access.ts";
import { Draft } from "./draft.ts";
import type { Journal } from "./journal.ts";
import { withoutViews } from "./without-views.ts";

/** If the result is a changed copy of the state, returns the fields in which it differs. Otherwise returns null. */
export function fieldsOfNewState(result: unknown, draft: Draft): Fields | null {
  const { view, kind, isSpread } = draft.root;
  const isUnchanged = draft.changes.length === 0;
  if (
    !(isUnchanged || isSpread) ||
    !isObject(result) ||
    draft.find(result) !== undefined ||
    classOf(result) !== classOf(view)
  ) {
    return null;
  }
  if (kind !== Kind.object) {
    return kind !== Kind.array || isExtension(result as unknown[], view as unknown[]) ? {} : null;
  }
  const [given, state] = [result as Fields, view as Fields];
  const names = Object.keys(given);
  const shared = names.filter((name) => Object.hasOwn(state, name));
  // Without a spread, only the form of the result can tell.
  const isCopy =
    isSpread ||
    (shared.length === names.length &&
      shared.every((name) => typeOf(given[name]) === typeOf(state[name])));
  if (!isCopy || shared.length !== Object.keys(state).length) {
    return null;
  }
  // After a change, further fields are an ordinary result.
  const differing = (isUnchanged ? names : shared).filter(
    (name) => !isEqual(given[name], state[name]),
  );
  return differing.length === 0
    ? null
    : Object.fromEntries(differing.map((name) => [name, withoutViews(given[name])]));
}

/** Whether the state, as the journal has it, has these values. */
export function hasFields(state: object, fields: Fields, journal: Journal): boolean {
  const view = new Draft(state, journal).root.view as Fields;
  return Object.entries(fields).every(([name, value]) => isEqual(value, view[name]));
}

function isExtension(result: readonly unknown[], state: readonly unknown[]): boolean {
  return result.length > state.length && state.every((item, at) => item === result[at]);
}

function isEqual(a: unknown, b: unknown): boolean {
  return a === b || isDeepStrictEqual(withoutViews(a), withoutViews(b));
}

function typeOf(value: unknown): string {
  return isObject(value) ? classOf(value) : typeof value;
}
