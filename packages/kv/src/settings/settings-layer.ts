import { setTimeout as pause } from "node:timers/promises";
import type { KvClient } from "../client/kv-client.ts";
import type { StoredValues } from "../releases/stored-values.ts";
import { resolveRelease, type Instance } from "../releases/canary-rule.ts";
import { ReleaseKeys } from "../releases/release-keys.ts";
import { readChange, type Release } from "../releases/release-records.ts";
import { Releases } from "../releases/releases.ts";

/** What an instance is to run; `release` is null while there is none for it. */
interface FollowedRelease {
  /** Of the change that has said so. */
  readonly revision: number;
  readonly release: Release | null;
}

/** The release that the instance is to run, and each one that takes its place. Ends with the signal. */
async function* followRelease(
  kv: KvClient,
  namespace: string,
  instance: Instance,
  signal: AbortSignal,
): AsyncGenerator<FollowedRelease, void> {
  const releases = new Releases(kv, namespace);
  const { current } = new ReleaseKeys(namespace);
  let release = null as Release | null;
  for await (const { events, revision } of await kv.watch(current, { latest: true, signal })) {
    const node = events.at(-1)?.node ?? null;
    const number =
      node === null ? 0 : resolveRelease(releases.namespace, readChange(current, node), instance);
    if (number !== (release?.release ?? 0)) {
      // It never changes, so any replica will do that has come as far.
      const anywhere = { stale: true, minRevision: node?.modRevision ?? 0 };
      release = number === 0 ? null : await releases.release(number, anywhere);
    }
    yield { revision, release };
  }
}

const RETRY_MS = 1000;

/** One namespace, as the server has it. */
export interface LayerState {
  /** Of the newest change. */
  readonly revision: number;
  readonly values: StoredValues;
  /** 0 for none, and for a namespace whose keys are followed themselves. */
  readonly release: number;
}

export type FollowLayer = () => AsyncIterable<LayerState>;

export interface LayerEvents {
  /** The state is that of the server, for the first time or anew. */
  onState(): void;
  /** The namespace cannot be followed; it is tried again. */
  onAway(error: unknown): void;
}

/** Follows one namespace, whatever happens to the cluster meanwhile. */
export class SettingsLayer {
  readonly #follow: FollowLayer;
  readonly #events: LayerEvents;
  /** Null before the server has said anything. */
  state: LayerState | null = null;

  constructor(follow: FollowLayer, events: LayerEvents) {
    this.#follow = follow;
    this.#events = events;
  }

  /** Ends with the signal. */
  async follow(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        for await (const state of this.#follow()) {
          this.state = state;
          this.#events.onState();
        }
      } catch (error) {
        if (!signal.aborted) {
          this.#events.onAway(error);
          await pause(RETRY_MS, null, { ref: false });
        }
      }
    }
  }
}

/** The keys below a directory, as they are written. */
export async function* followKeys(
  kv: KvClient,
  given: string,
  signal: AbortSignal,
): AsyncGenerator<LayerState, void> {
  // Keys come without a slash before them.
  const directory = given.replace(/^\//u, "");
  const options = { recursive: true, latest: true, signal } as const;
  const skip = directory === "" ? 0 : directory.length + 1;
  const values = new Map<string, Buffer | null>();
  for await (const change of await kv.watch(directory, options)) {
    if (change.kind === "state") {
      values.clear();
    }
    for (const { key, node } of change.events) {
      const name = key.slice(skip);
      if (node === null) {
        values.delete(name);
      } else if (name !== "") {
        values.set(name, node.kind === "value" ? node.value : null);
      }
    }
    yield { revision: change.revision, values, release: 0 };
  }
}

/** What is published in a namespace for this instance. */
export async function* followPublished(
  kv: KvClient,
  namespace: string,
  instance: Instance,
  signal: AbortSignal,
): AsyncGenerator<LayerState, void> {
  for await (const { revision, release } of followRelease(kv, namespace, instance, signal)) {
    yield { revision, values: release?.values ?? new Map(), release: release?.release ?? 0 };
  }
}
