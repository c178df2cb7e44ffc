import { createHash } from "node:crypto";
import { ignore } from "@dt/codec/internal";
import { KvError, Releases, type KvClient, type Release } from "@dt/kv";
import { mergeValuesInTurns, overridersOf, propertyOf } from "@dt/kv/internal";
import { memoryBudget, Reservation } from "@dt/rpc/internal";
import { HttpError } from "../http-error.ts";
import { writeRelease, type ReleaseStyle } from "./release-formats.ts";

const MAX_BYTES = 16 << 20;
/** The estimated size of an entry without its key and body. */
const ENTRY_BYTES = 4096;
const OVERRIDDEN_BYTES = 256;

/** The release that an instance should run, or 0 for none, and the mod revisions of the assignment and the policy. */
export interface DueRelease {
  readonly namespace: string;
  readonly release: number;
  readonly revision: number;
  readonly policyRevision: number;
}

/** A release in one format. The ETag starts with the release number of each namespace, and is equal on all nodes. */
export interface WrittenRelease {
  readonly body: Buffer;
  readonly etag: string;
  readonly files: readonly string[];
  /** In the format `spring`: the properties that other sources override, each with those sources. */
  readonly overridden: readonly (readonly [property: string, sources: readonly string[]])[];
}

/** An error means that the format cannot represent the release. */
type Entry = WrittenRelease | HttpError;

/** Formats a release once for all its instances. The entries count against the memory budget. */
export class ReleaseCache {
  /** The least recently used entry is first. */
  readonly #entries = new Map<string, Entry>();
  readonly #loading = new Map<string, Promise<Entry>>();
  /** Releases are loaded one at a time, which bounds the memory for decoding them. */
  #queue: Promise<unknown> = Promise.resolve();
  readonly #memory = new Reservation("responses");
  #maxBytes = MAX_BYTES;

  /** `due` has the bases first, and the requested namespace last. */
  async get(tree: KvClient, due: readonly DueRelease[], style: ReleaseStyle): Promise<Entry> {
    const key = JSON.stringify([due, style]);
    const entry = this.#entries.get(key);
    if (entry !== undefined) {
      this.#entries.delete(key);
      this.#entries.set(key, entry);
      return entry;
    }
    let loading = this.#loading.get(key);
    if (loading === undefined) {
      loading = this.#queue
        .then(async () => this.#add(key, await load(tree, due, style)))
        .finally(() => this.#loading.delete(key));
      this.#loading.set(key, loading);
      // The callers get the error.
      this.#queue = loading.then(ignore, ignore);
    }
    return loading;
  }

  /** Called by the budget while it is exhausted. */
  onPressure(): void {
    this.#shrink(0);
  }

  close(): void {
    this.#maxBytes = 0;
    this.#shrink(0);
  }

  #add(key: string, entry: Entry): Entry {
    if (this.#memory.tryGrow(sizeOf(key, entry))) {
      memoryBudget.addHolder(this);
      this.#entries.set(key, entry);
      this.#shrink(this.#maxBytes);
    }
    return entry;
  }

  #shrink(maxBytes: number): void {
    for (const [key, entry] of this.#entries) {
      if (this.#memory.bytes <= maxBytes) {
        return;
      }
      this.#entries.delete(key);
      this.#memory.resize(this.#memory.bytes - sizeOf(key, entry));
    }
    memoryBudget.removeHolder(this);
  }
}

function sizeOf(key: string, entry: Entry): number {
  const bytes =
    entry instanceof HttpError
      ? entry.message.length
      : entry.body.length + entry.files.join().length + OVERRIDDEN_BYTES * entry.overridden.length;
  return ENTRY_BYTES + key.length + bytes;
}

async function load(
  tree: KvClient,
  due: readonly DueRelease[],
  style: ReleaseStyle,
): Promise<Entry> {
  // These reads need no quorum, so an outage does not block the queue.
  const minRevision = Math.max(...due.flatMap((each) => [each.revision, each.policyRevision]));
  const anywhere = { stale: true, minRevision };
  const layers: Release[] = [];
  for (const { namespace, release } of due) {
    layers.push(await new Releases(tree, namespace).release(release, anywhere));
  }
  const { namespace } = due.at(-1) as DueRelease;
  const { values, release, files = [] } = layers.at(-1) as Release;
  const { schema } = await new Releases(tree, namespace).policy(anywhere);
  try {
    const merged =
      due.length === 1 ? values : await mergeValuesInTurns(layers.map((each) => each.values));
    const body = Buffer.from(await writeRelease(merged, schema, style));
    const hash = createHash("sha256").update(body).digest("hex");
    const overridden = [...(style.format === "spring" ? values : [])]
      .filter(([, value]) => overridersOf(value).some((source) => source !== ""))
      .map(([key, value]) => [propertyOf(key), overridersOf(value)] as const);
    const numbers = due.map((each) => each.release).join(".");
    return { body, files, overridden, etag: `"${numbers}-${hash.slice(0, 16)}"` };
  } catch (error) {
    // A check that did not run may succeed later, so its error is not cached.
    if (
      error instanceof KvError &&
      error.code !== "DT_KV_RELEASE_UNCHECKED" &&
      "problems" in error.fault
    ) {
      const what = `release ${release} of ${namespace} cannot be written as ${style.format}`;
      return new HttpError("DT_HTTP_FORMAT", `${what}: ${error.fault.problems.join("; ")}`);
    }
    throw error;
  }
}
