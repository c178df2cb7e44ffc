import { setTimeout as pause } from "node:timers/promises";
import { asError } from "@dt/codec/internal";
import type { KvClient } from "../client/kv-client.ts";
import { KvError } from "../errors.ts";
import type { StoredValues } from "../releases/values/stored-values.ts";
import { resolveRelease, type Instance } from "../releases/records/canary-rule.ts";
import { ReleaseKeys } from "../releases/records/release-keys.ts";
import { readChange, type Release } from "../releases/records/release-records.ts";
import { Releases } from "../releases/releases.ts";
import type { Wave } from "./settings-loader.ts";

const RETRY_MS = 1000;
/** A new history skips far more revisions than this. */
const MAX_CACHED_REVISIONS = 100_000;

/** The state of one namespace on the server. */
export interface LayerState {
  /** The revision of the newest change. */
  readonly revision: number;
  readonly values: StoredValues;
  /** 0 if there is no release, or if keys are followed directly. */
  readonly release: number;
  /** The secret keys and the JSON Schema at the time of the assignment. */
  readonly secrets: readonly string[];
  readonly schema: object | null;
  /** The namespace does not exist. An empty directory exists, and so does a namespace with a release for other instances. */
  readonly isMissing: boolean;
  /** Set if the release is in a rollout that has not finished. */
  readonly wave?: Pick<Wave, "id" | "healthyMs"> | undefined;
}

export type FollowLayer = () => AsyncIterable<LayerState>;

export interface LayerEvents {
  /** A new state has arrived from the server. */
  onState(): void;
  /** Following the namespace failed and will be retried. */
  onAway(error: unknown): void;
}

/** Follows one namespace and retries after any failure. */
export class SettingsLayer {
  readonly #follow: FollowLayer;
  readonly #events: LayerEvents;
  /** Null until the first state arrives from the server. */
  state: LayerState | null = null;
  /** Why `state` is no longer updated, or null. */
  failure: Error | null = null;

  constructor(follow: FollowLayer, events: LayerEvents) {
    this.#follow = follow;
    this.#events = events;
  }

  /** Runs until the signal is aborted. */
  async follow(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        for await (const state of this.#follow()) {
          this.state = state;
          this.failure = null;
          this.#events.onState();
        }
      } catch (error) {
        if (!signal.aborted) {
          this.failure = asError(error);
          this.#events.onAway(error);
          await pause(RETRY_MS, null, { ref: false });
        }
      }
    }
  }
}

/** Follows the keys below a directory as they are written. */
export async function* followKeys(
  kv: KvClient,
  given: string,
  signal: AbortSignal,
): AsyncGenerator<LayerState, void> {
  // The server returns keys without a leading slash.
  const directory = given.replace(/^\//u, "");
  const options = { recursive: true, latest: true, signal } as const;
  const skip = directory === "" ? 0 : directory.length + 1;
  const values = new Map<string, Buffer | null>();
  let isMissing = directory !== "";
  for await (const change of await kv.watch(directory, options)) {
    if (change.kind === "state") {
      values.clear();
    }
    for (const { key, node } of change.events) {
      const name = key.slice(skip);
      if (name === "") {
        isMissing = node?.kind !== "directory";
      } else if (node === null) {
        values.delete(name);
      } else {
        values.set(name, node.kind === "value" ? node.value : null);
      }
    }
    yield { revision: change.revision, values, release: 0, secrets: [], schema: null, isMissing };
  }
}

/** Follows the release of a namespace that is assigned to this instance. */
export async function* followPublished(
  kv: KvClient,
  namespace: string,
  instance: Instance,
  signal: AbortSignal,
): AsyncGenerator<LayerState, void> {
  const releases = new Releases(kv, namespace);
  const { current } = new ReleaseKeys(namespace);
  let release = null as Release | null;
  let createRevision = 0;
  let loadedRevision = 0;
  for await (const { events, revision } of await kv.watch(current, { latest: true, signal })) {
    const node = events.at(-1)?.node ?? null;
    const change = node === null ? null : readChange(current, node);
    const number = change === null ? 0 : resolveRelease(releases.namespace, change, instance);
    const wave =
      change?.rollout?.state === "running" && change.rollout.release === number
        ? { id: `${namespace} ${change.change}`, healthyMs: change.rollout.healthyMs }
        : undefined;
    // Releases are immutable, so any replica that has reached the revision can serve the read.
    const anywhere = { stale: true, minRevision: revision };
    // A namespace that was deleted and created again reuses its release numbers, and so does a new history.
    const isOld = revision - loadedRevision > MAX_CACHED_REVISIONS;
    if (number !== release?.release || node?.createRevision !== createRevision || isOld) {
      loadedRevision = revision;
      release = number === 0 ? null : await releases.release(number, anywhere);
      createRevision = node?.createRevision ?? 0;
    }
    const values: StoredValues = release?.values ?? new Map();
    const { secrets, schema } = await releases.policy(anywhere).catch((error: unknown) => {
      if (!(error instanceof KvError && error.code === "DT_KV_RELEASE_DAMAGED")) {
        throw error;
      }
      // An unreadable policy must not stop releases. Treat every key as secret.
      return { secrets: [...values.keys()], schema: null };
    });
    yield {
      revision,
      values,
      release: number,
      secrets,
      schema,
      isMissing: node === null,
      wave,
    };
  }
}
