import type { KvChange, KvClient } from "@dt/kv";
import { seededIntegers } from "@dt/test-kit";

const randomInt = seededIntegers();
const DIRECTORY = "store";
const CLIENTS = 8;

/** The contents of the store: the text of each value, by key. */
export type Content = Record<string, string>;

/** A completed call of one client, with its start and end on this process's clock. */
export interface Call {
  readonly startMs: number;
  readonly endMs: number;
  /** The revision of the write, or the revision that a read observed. */
  readonly revision: number;
  /** The result of a full read. Null for other calls. */
  readonly found: Content | null;
  /** The value of one key: immediately before a write, or at the call's revision if its condition failed. */
  readonly held?: Held;
}

interface Held {
  readonly key: string;
  /** Null if the key did not exist. */
  readonly value: string | null;
  readonly isBefore: boolean;
}

type HttpResponse = Pick<Call, "revision" | "found" | "held">;

export interface Calling {
  readonly calls: readonly Call[];
  /** Stops the clients. */
  stop(): Promise<void>;
}

/**
 * Starts clients that write single keys, with and without conditions, several keys at once and
 * whole directories. They also read everything: at the leader, at any replica through the leader,
 * and at any replica that has caught up with `kv`.
 */
export function startCalling(kv: KvClient): Calling {
  const calls: Call[] = [];
  let isStopping = false;
  const run = async (client: number): Promise<void> => {
    for (let i = 0; !isStopping; i++) {
      const startMs = performance.now();
      try {
        const response = await (i % 3 === 0 ? read(kv) : write(kv, `${client} ${i}`));
        if (response.revision > 0) {
          calls.push({ startMs, endMs: performance.now(), ...response });
        }
      } catch {
        // The response was lost with a process. If the write was applied, other calls observe it.
      }
    }
  };
  const running = Promise.all(Array.from({ length: CLIENTS }, (_, client) => run(client)));
  return {
    calls,
    async stop() {
      isStopping = true;
      await running;
    },
  };
}

async function read(kv: KvClient): Promise<HttpResponse> {
  const ways = [{}, { replica: true }, { stale: true, minRevision: kv.seenRevision }];
  const options = { recursive: true, ...ways[randomInt(ways.length)] };
  const { entries, revision } = await kv.list(DIRECTORY, options);
  const found = entries.flatMap(({ key, node }) =>
    node.kind === "value" ? [[key, String(node.value)] as const] : [],
  );
  return { revision, found: Object.fromEntries(found) };
}

async function write(kv: KvClient, value: string): Promise<HttpResponse> {
  const directory = `${DIRECTORY}/${randomInt(4)}`;
  const kind = randomInt(10);
  if (kind >= 7) {
    return create(kv, `${directory}/${randomInt(5)}`, value);
  }
  const put = (name: string) => ({ op: "put", key: `${directory}/${name}`, value }) as const;
  const store = async (): Promise<number> =>
    kind < 4
      ? (await kv.txn({ success: [put("both"), put(`${randomInt(5)}`)] })).revision
      : await kv.put(`${directory}/${randomInt(5)}`, value);
  const revision = kind === 0 ? await kv.delete(directory, { recursive: true }) : await store();
  return { revision, found: null };
}

/** Creates a key, or reads it if it already exists. */
async function create(kv: KvClient, key: string, value: string): Promise<HttpResponse> {
  const { isSuccess, revision, results } = await kv.txn({
    compare: [{ key, exists: false }],
    success: [{ op: "put", key, value, previous: true }],
    failure: [{ op: "get", key }],
  });
  const [result] = results;
  const node = result?.op === "get" ? result.node : null;
  const before = node?.kind === "value" ? String(node.value) : null;
  return { revision, found: null, held: { key, value: before, isBefore: isSuccess } };
}

/**
 * Checks that the calls are linearizable in revision order. A call must come after every call that
 * completed before it started, and a read must return the result of the writes up to its revision.
 * `truth` has all changes. Returns the violations.
 */
export function findDisorder(calls: readonly Call[], truth: readonly KvChange[]): string[] {
  return [...findLateCalls(calls), ...findWrongReads(calls, truth)];
}

function findLateCalls(calls: readonly Call[]): string[] {
  const problems: string[] = [];
  const ended = calls.toSorted((a, b) => a.endMs - b.endMs);
  let next = 0;
  let seen = 0;
  for (const call of calls.toSorted((a, b) => a.startMs - b.startMs)) {
    for (; (ended[next]?.endMs ?? Infinity) < call.startMs; next++) {
      seen = Math.max(seen, ended[next]?.revision ?? 0);
    }
    const isWrite = call.found === null && call.held?.isBefore !== false;
    const least = isWrite ? seen + 1 : seen;
    if (call.revision < least) {
      problems.push(`revision ${call.revision} was returned to a call made after ${seen} was seen`);
    }
  }
  return problems;
}

function findWrongReads(calls: readonly Call[], truth: readonly KvChange[]): string[] {
  const problems: string[] = [];
  const content: Content = {};
  let next = 0;
  const goTo = (revision: number): void => {
    for (; (truth[next]?.revision ?? Infinity) <= revision; next++) {
      for (const { key, node } of truth[next]?.events ?? []) {
        if (node?.kind === "value") {
          content[key] = String(node.value);
        } else {
          delete content[key];
        }
      }
    }
  };
  const stateOf = ({ held, revision }: Call): number =>
    held?.isBefore === true ? revision - 1 : revision;
  for (const call of calls.toSorted((a, b) => stateOf(a) - stateOf(b))) {
    const { found, held, revision } = call;
    goTo(stateOf(call));
    if (held !== undefined && (content[held.key] ?? null) !== held.value) {
      problems.push(`at ${revision} a condition found ${held.key}: ${String(held.value)}`);
    }
    if (found !== null && !isEqual(found, content)) {
      problems.push(`a read at ${revision} found ${JSON.stringify(found)}`);
    }
  }
  return problems;
}

function isEqual(one: Content, other: Content): boolean {
  const keys = Object.keys(one);
  return keys.length === Object.keys(other).length && keys.every((key) => one[key] === other[key]);
}

/** Returns every change from `from` up to a final marker write. */
export async function readTruth(kv: KvClient, from: number): Promise<KvChange[]> {
  const last = await kv.put(`${DIRECTORY}/last`, "1");
  const changes: KvChange[] = [];
  for await (const change of await kv.watch(DIRECTORY, { recursive: true, from })) {
    changes.push(change);
    if (change.revision >= last) {
      break;
    }
  }
  return changes;
}
