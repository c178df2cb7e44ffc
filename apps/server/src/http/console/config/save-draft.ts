import {
  KvError,
  type DraftEdit,
  type Releases,
  type ReleaseState,
  type ValueChange,
} from "@dt/kv";
import { applyDraft, diffValues, toEntry } from "@dt/kv/internal";

const RETRIES = 10;

/** A user's edits of a draft. */
export interface DraftSave {
  readonly edits: readonly DraftEdit[];
  readonly author: string;
  /** The state to which the user applied the edits. */
  readonly base: ReleaseState;
  /** The latest state whose values the user has agreed to replace. Null if it is unknown. */
  readonly accepted: ReleaseState | null;
}

/** The settings that a save would take from another user. */
export interface DraftConflict {
  readonly state: ReleaseState;
  /** From the values of `state` to the user's. */
  readonly changes: readonly ValueChange[];
}

/** Saves the edits beside those of other users. If both have changed one setting or one list, it saves nothing and returns the conflict. */
export async function saveDraft(
  releases: Releases,
  { edits, author, base, accepted }: DraftSave,
): Promise<DraftConflict | null> {
  const entries = edits.map((edit) => toEntry(edit, author, 0));
  const mine = applyDraft(base.values, entries);
  const isEdited = overlapWith(entries);
  for (let left = RETRIES; ; left--) {
    const state = await releases.state();
    const changes = diffValues(state.values, mine).filter(isEdited);
    const contested =
      accepted === null
        ? changes
        : changes.filter(overlapWith(diffValues(accepted.values, state.values)));
    if (contested.length > 0) {
      return { state, changes: contested };
    }
    try {
      await (changes.length === 0 ? null : releases.edit(editsOf(changes), author, state));
      return null;
    } catch (error) {
      if (left === 0 || !(error instanceof KvError && error.code === "DT_KV_RELEASE_CONFLICT")) {
        throw error;
      }
    }
  }
}

/** Returns the edits that make these changes. A delete comes first, because it covers the keys below it. */
export function editsOf(changes: readonly ValueChange[]): DraftEdit[] {
  const deletes = changes
    .filter(({ after }) => after === undefined)
    .map(({ key }): DraftEdit => ({ op: "delete", key }));
  const puts = changes.flatMap(({ key, after }): DraftEdit[] =>
    after === undefined
      ? []
      : [after === null ? { op: "mkdir", key } : { op: "put", key, value: after }],
  );
  return [...deletes, ...puts];
}

interface Keyed {
  readonly key: string;
}

/** Returns a test for whether a key is at, above or below one of these. */
function overlapWith(items: readonly Keyed[]): (item: Keyed) => boolean {
  const all = items.map(pathsOf);
  const [own, above] = [new Set(all.map((paths) => paths.at(-1))), new Set(all.flat())];
  return (item) =>
    pathsOf(item).some((path, at, { length }) => (at === length - 1 ? above : own).has(path));
}

/** Returns a key's parents and the key. A list stands for its items, because an insertion gives them other keys. */
function pathsOf({ key }: Keyed): string[] {
  const names = key.replace(/(?:^|\/)@\d+(?:\/.*)?$/su, "").split("/");
  return names.map((_, at) => names.slice(0, at + 1).join("/"));
}
