import { KvError } from "../../errors.ts";
import type { ReleaseState } from "./release-state.ts";
import { diffValues, type StoredValues } from "../values/stored-values.ts";

const SHOWN_KEYS = 10;

/** Builds a conflict error that names the other author and the changed keys. It omits values, which may be secret. */
export function conflictBetween(seen: ReleaseState, now: ReleaseState): KvError {
  const problems: string[] = [];
  if (now.currentRevision !== seen.currentRevision && now.current !== null) {
    const { author, comment, kind, newest, release } = now.current;
    const what = kind === "publish" ? `published release ${newest}` : `assigned release ${release}`;
    const why = comment === "" ? "" : ` (${JSON.stringify(comment)})`;
    const keys = changedKeys(seen.base?.values ?? new Map(), now.base?.values ?? new Map());
    problems.push(`${JSON.stringify(author)} ${what} concurrently${why}, which changes ${keys}`);
  } else if (now.currentRevision !== seen.currentRevision) {
    problems.push("another client deleted the namespace concurrently");
  } else if (now.policyRevision !== seen.policyRevision) {
    problems.push("another client changed the schema or the secret keys concurrently");
  } else {
    const authors = now.draft
      .filter(({ timeMs, key }) => !seen.draft.some((e) => e.key === key && e.timeMs === timeMs))
      .map(({ author }) => JSON.stringify(author));
    const who = authors.length === 0 ? "another client" : [...new Set(authors)].join(", ");
    problems.push(
      `${who} edited the draft concurrently, which changes ${changedKeys(seen.values, now.values)}`,
    );
  }
  return new KvError({ code: "DT_KV_RELEASE_CONFLICT", problems });
}

function changedKeys(before: StoredValues, after: StoredValues): string {
  const keys = diffValues(before, after).map(({ key }) => JSON.stringify(key));
  const more = keys.length > SHOWN_KEYS ? `, and ${keys.length - SHOWN_KEYS} more` : "";
  return keys.length === 0 ? "no keys" : `${keys.slice(0, SHOWN_KEYS).join(", ")}${more}`;
}
