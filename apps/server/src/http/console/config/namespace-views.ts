import type { Namespace, NamespaceRow, Namespaces } from "@dt/console/answers";
import { KvError, Releases, type KvClient, type ReleaseState, type StoredValues } from "@dt/kv";
import { diffValues, listNamespaces, ReleaseKeys, secretsOf } from "@dt/kv/internal";
import type { Admitted } from "../admission.ts";
import { showChanges, showValues } from "./shown-values.ts";
import { readEach } from "./tree-reader.ts";

/** The directory in which @dt/kv stores releases. */
export const ROOT = "config";
/** A grant on such a key covers only a part of a namespace. */
const RECORDS = /.\/(?:current|draft|history|instances|releases)(?:\/|$)/u;
/** Number of history entries on a page. */
const SHOWN_CHANGES = 30;

/** Lists the namespaces that the user may read and whose names contain `find`. */
export async function viewNamespaces(
  tree: KvClient,
  user: Admitted,
  find: string,
  limit: number,
): Promise<Omit<Namespaces, "isStale">> {
  const mayReadAll = user.may("read", ROOT);
  const granted = user
    .roots()
    .filter((root) => root.startsWith(`${ROOT}/`))
    .map((root) => root.slice(ROOT.length + 1));
  const prefixes = mayReadAll ? [""] : granted.filter((prefix) => !RECORDS.test(prefix));
  const single = granted
    .flatMap((prefix) => /^(.+)\/current$/u.exec(prefix)?.[1] ?? [])
    .filter((name) => !RECORDS.test(name) && mayUse(user, "read", name));
  const namespaces = [
    ...(await readEach(prefixes, (prefix) => listNamespaces(tree, prefix))).flat(),
    ...single,
  ].filter((name) => name.toLowerCase().includes(find.toLowerCase()));
  const rows = await readEach(namespaces.slice(0, limit), (name) => viewRow(tree, name));
  return { namespaces, rows, mayWatch: mayReadAll };
}

/** Whether the user has a permission on all of a namespace. The namespaces below it do not count. */
export function mayUse(user: Admitted, right: "read" | "write", namespace: string): boolean {
  return new ReleaseKeys(namespace).own.every((key) => user.may(right, key));
}

async function viewRow(tree: KvClient, name: string): Promise<NamespaceRow> {
  try {
    const releases = new Releases(tree, name);
    const [{ current, base, values }, records] = await Promise.all([
      releases.state(),
      releases.instances(),
    ]);
    const instances = records.filter(isRead);
    return {
      name,
      current,
      draftChanges: diffValues(base?.values ?? new Map(), values).length,
      instances: instances.length,
      failing: instances.filter(({ problem }) => problem !== null).length,
    };
  } catch (error) {
    if (!(error instanceof KvError)) {
      throw error;
    }
    // One corrupt namespace must not hide the others.
    return { name, problem: error.message };
  }
}

export async function viewNamespace(
  releases: Releases,
  state: ReleaseState,
  user: Admitted,
  reveal: boolean,
): Promise<Omit<Namespace, "isStale">> {
  const { namespace } = releases;
  const { base, current, draft, values } = state;
  const secrets = reveal ? [] : secretsOf(state);
  const damaged: string[] = [];
  const read = async (release: number): Promise<StoredValues> => {
    try {
      return release === base?.release ? base.values : await valuesOf(releases, release);
    } catch (error) {
      if (!(error instanceof KvError)) {
        throw error;
      }
      damaged.push(String(error));
      return new Map();
    }
  };
  const [history, instances, live] = await Promise.all([
    releases.history(SHOWN_CHANGES),
    releases.instances(),
    read(current?.release ?? 0),
  ]);
  const canaries = await readEach(
    [...new Set(current?.rules.map(({ release }) => release))],
    async (release) => ({
      release,
      changes: showChanges(diffValues(live, await read(release)), secrets),
    }),
  );
  return {
    namespace,
    seen: nameOf(state),
    current,
    base: base === null ? null : { release: base.release },
    values: showValues(values, secrets),
    live: showValues(live, secrets),
    canaries,
    changes: showChanges(diffValues(base?.values ?? new Map(), values), secrets),
    editors: [...new Set(draft.map(({ author }) => author))],
    hasSecrets: secretsOf(state).length > 0,
    mayEdit: user.may("write", `${ROOT}/${namespace}/draft`),
    mayPublish: mayUse(user, "write", namespace),
    history: history.filter(isRead),
    instances: instances.filter(isRead).toSorted((a, b) => (a.id < b.id ? -1 : 1)),
    damaged: [
      ...damaged,
      ...[...history, ...instances].filter((each) => !isRead(each)).map(String),
    ],
  };
}

/** Release 0 has no settings. */
export async function valuesOf(releases: Releases, release: number): Promise<StoredValues> {
  return release === 0 ? new Map() : (await releases.release(release)).values;
}

export function isRead<T>(record: T | KvError): record is T {
  return !(record instanceof KvError);
}

/** Returns an id that is unique to this state. */
export function nameOf({ currentRevision, draftRevision, policyRevision }: ReleaseState): string {
  return `${currentRevision}.${draftRevision}.${policyRevision}`;
}
