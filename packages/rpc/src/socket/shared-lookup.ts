// Node runs two lookups at a time, and cannot cancel one. Two names that time out would block all others, including the
// application's. Lookups therefore take turns on one thread. Only a name that is known to resolve promptly may use the second.
import dns, { type LookupOptions } from "node:dns";
import { readFile } from "node:fs/promises";
import type { LookupFunction } from "node:net";
import { asError, errorCodeOf, ignore } from "@dt/codec/internal";

/** A lookup that has waited this long for its turn checks whether it may skip the queue. */
const QUEUE_MS = 100;
/** After this time, callers get the last good address while the lookup continues. */
const SLOW_MS = 500;
const PROBE_MS = 2000;
const MAX_NAMES = 4096;

type Result = Parameters<Parameters<LookupFunction>[2]>;

interface Pending {
  readonly fresh: Promise<Result>;
  /** Falls back to the last good address. */
  readonly prompt: Promise<Result>;
}

interface Name {
  pending: Pending | null;
  lastGood: Result | null;
  hasFailedSlowly: boolean;
}

const names = new Map<string, Name>();
/** Resolves when all lookups that were requested so far have ended. */
let queue: Promise<void> | undefined;
/** The function that `names` and `queue` describe. An application can replace it. */
let resolver: unknown;

function nameOf(host: string, options: LookupOptions): Name {
  if (resolver !== dns.lookup) {
    [resolver, queue] = [dns.lookup, undefined];
    names.clear();
  }
  const key = JSON.stringify([host, options]);
  const name = names.get(key) ?? { pending: null, lastGood: null, hasFailedSlowly: false };
  names.delete(key);
  names.set(key, name);
  if (names.size > MAX_NAMES) {
    names.delete(names.keys().next().value as string);
  }
  return name;
}

/** For a first attempt, whose caller may not retry. It waits for no other lookup, and never gets an old address. */
export const firstLookup: LookupFunction = (host, options, done) => {
  const ended = lookUp(host, options, nameOf(host, options));
  queue = Promise.all([queue, ended]).then(ignore);
  void ended.then((result) => process.nextTick(done, ...result));
};

/** Like `dns.lookup`, but concurrent callers share one lookup, and get the last good address if the resolver is slow or unavailable. */
export const sharedLookup: LookupFunction = (host, options, done) => {
  void share(host, options).prompt.then((result) => process.nextTick(done, ...result));
};

/** Returns a `sharedLookup` for a new client. It never gives an address that was resolved only for earlier clients. */
export function createLookup(): LookupFunction {
  const resolved = new WeakSet<Name>();
  return (host, options, done) => {
    const name = nameOf(host, options);
    const { prompt, fresh } = share(host, options);
    void fresh.then(([error]) => error ?? resolved.add(name));
    void (resolved.has(name) ? prompt : fresh).then((result) => process.nextTick(done, ...result));
  };
}

function share(host: string, options: LookupOptions): Pending {
  const name = nameOf(host, options);
  if (name.pending === null) {
    const { promise: prompt, resolve } = Promise.withResolvers<Result>();
    const timer = setTimeout(() => name.lastGood && resolve(name.lastGood), SLOW_MS);
    const fresh = lookUpInTurn(host, options, name).then((result) => {
      clearTimeout(timer);
      name.pending = null;
      resolve(name.lastGood ?? result);
      return result;
    });
    queue = Promise.all([queue, fresh]).then(ignore);
    name.pending = { prompt, fresh };
  }
  return name.pending;
}

async function lookUpInTurn(host: string, options: LookupOptions, name: Name): Promise<Result> {
  await new Promise<void>((start) => {
    const timer = setTimeout(() => whenPrompt(host, name, start), QUEUE_MS);
    void Promise.resolve(queue).then(() => start(clearTimeout(timer)));
  });
  return lookUp(host, options, name);
}

async function lookUp(host: string, options: LookupOptions, name: Name): Promise<Result> {
  const startMs = performance.now();
  const result = await new Promise<Result>((resolve) => {
    (dns.lookup as LookupFunction)(host, options, (...given) => resolve(given));
  }).catch((error: unknown): Result => [asError(error), []]);
  const [error] = result;
  name.hasFailedSlowly = Boolean(error) && performance.now() - startMs > SLOW_MS;
  // The address of a deleted name may belong to another server by now.
  if (!error || errorCodeOf(error) === "ENOTFOUND") {
    name.lastGood = error ? null : result;
  }
  return result;
}

/** Calls `start` if the hosts file or a name server responds for the name. A direct query needs no thread. */
function whenPrompt(host: string, { hasFailedSlowly }: Name, start: () => void): void {
  const query = (): void =>
    new dns.Resolver({ timeout: PROBE_MS, tries: 1 }).resolve4(host, (error) => {
      // The query ignores search domains, so the lookup may find a name that is unknown here.
      if (error === null || (error.code !== "ETIMEOUT" && !hasFailedSlowly)) {
        start();
      }
    });
  // If the query cannot start, the lookup waits for its turn and reports its own error.
  readFile("/etc/hosts", "utf8")
    .then((text) => (text.split(/\s+|#.*/u).includes(host) ? start() : query()), query)
    .catch(ignore);
}
