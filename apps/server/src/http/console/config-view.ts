import { isUtf8 } from "node:buffer";
import type { Difference, Namespace, Shown } from "@dt/console/answers";
import { diffValues, KvError, type Release, type Releases, type ReleaseState } from "@dt/kv";

/** Steps of the time line that a page has. */
const SHOWN_CHANGES = 30;

/** What the console shows of a namespace. */
export async function viewNamespace(releases: Releases, state: ReleaseState): Promise<Namespace> {
  const [history, instances] = await Promise.all([
    releases.history(SHOWN_CHANGES),
    releases.instances(),
  ]);
  const { base, current, draft, values } = state;
  return {
    namespace: releases.namespace,
    seen: nameOf(state),
    current,
    base: base === null ? null : { release: base.release },
    values: [...values]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => ({ key, value: show(value) })),
    changes: viewDifferences(base?.values ?? new Map(), values),
    editors: [...new Set(draft.map(({ author }) => author))],
    history: history.filter(isRead),
    instances: instances.filter(isRead).toSorted((a, b) => (a.id < b.id ? -1 : 1)),
    damaged: [...history, ...instances].filter((each) => !isRead(each)).map(String),
  };
}

export function viewDifferences(from: Release["values"], to: Release["values"]): Difference[] {
  return diffValues(from, to).map(({ key, before, after }) => ({
    key,
    ...(before === undefined ? {} : { before: show(before) }),
    ...(after === undefined ? {} : { after: show(after) }),
  }));
}

function isRead<T>(record: T | KvError): record is T {
  return !(record instanceof KvError);
}

/** Other states have other names. */
export function nameOf({ currentRevision, draftRevision }: ReleaseState): string {
  return `${currentRevision}.${draftRevision}`;
}

function show(value: Buffer | null): Shown {
  if (value === null) {
    return null;
  }
  return isUtf8(value) ? value.toString("utf8") : { bytes: value.length };
}
