import { CONFIG_GROUP_ID } from "@dt/cluster";
import { ignore } from "@dt/codec/internal";
import { KvClient, KvError, Settings, type Instance, type StoredValues } from "@dt/kv";
import {
  type LastingRejection,
  mergeValues,
  type Loading,
  type SettingsContent,
  type SettingsLoader,
} from "@dt/kv/internal";
import type { CliContext } from "../../cli-context.ts";
import { messageOf } from "../../cli-error.ts";
import { withClient, type ConnectOptions } from "../../client/connect.ts";
import { printable, warn } from "../../terminal.ts";
import { openCache } from "./cache-file.ts";

const KEEP_ALIVE_MS = 60_000;

export interface InstanceOptions {
  readonly id?: string;
  readonly label: Readonly<Record<string, string>>;
  readonly address: readonly string[];
}

export interface FollowOptions extends ConnectOptions, InstanceOptions {
  /** False with --no-cache. */
  readonly cache?: string | false;
  /** Namespaces whose settings the main one overrides. The last one wins. */
  readonly base: readonly string[];
}

/** A program that runs releases. */
export interface Follower extends Omit<SettingsLoader<void>, "load"> {
  /** Rejects the release if it fails. `reject` does so afterwards, and `apply` then gets the previous release. */
  apply(
    release: LoadedRelease,
    loading: Loading,
    reject: (why: LastingRejection) => void,
  ): Promise<void>;
  /** Resolves when the program has ended. */
  readonly done: Promise<unknown>;
}

export interface LoadedRelease {
  /** The release of the main namespace. */
  readonly release: number;
  /** The merged values of all namespaces. */
  readonly values: StoredValues;
  readonly schema: object | null;
}

/** Accepts anything, because `apply` validates the release. */
const ANY = {
  "~standard": { version: 1, vendor: "dt", validate: () => ({ value: undefined }) },
} as const;

/**
 * Calls `apply` with each release of this instance, one at a time, until `done` resolves. The instance reports a release
 * once `apply` has resolved. Without the cluster, the first release comes from the local copy.
 */
export async function followRelease(
  context: CliContext,
  namespace: string,
  options: FollowOptions,
  follower: Follower,
): Promise<void> {
  const { terminal } = context;
  const { done } = follower;
  const cache = await openCache(terminal, namespace, instanceOf(options), options);
  let settings: Settings<void>;
  let applying: Promise<void> | null = null;
  let isStarted = false;
  let isDone = false;
  const load = async (
    { layers, releases, schemas }: SettingsContent,
    loading: Loading,
  ): Promise<void> => {
    if (layers.length === 0 || releases.includes(0)) {
      throw rejection(new Error("there is no release to load"));
    }
    const loaded = loadedFrom(layers, releases.at(-1) ?? 0, schemas.at(-1) ?? null);
    const applied = Promise.resolve(applying).then(() => {
      if (isDone) {
        throw new Error("the instance is stopping");
      }
      return follower.apply(loaded, loading, (why) => settings.reject(why.message));
    });
    applying = applied.catch(ignore);
    await applied.catch((error: unknown) => Promise.reject(rejection(error)));
    isStarted = true;
  };
  const onProblem = ({ code, message }: KvError): void => {
    // Before the start, the final error or the notice of the fallback includes the cause.
    if (isStarted || code === "DT_KV_SETTINGS_FILE") {
      warn(terminal.stderr, `dt: warning: ${printable(message)}\n`);
    }
  };
  const onUnlisted = (key: string): void =>
    warn(
      terminal.stderr,
      `dt: warning: this login lacks write permission on ${printable(key)}, so dt config who, --wait and --rolling do not see this instance\n`,
    );
  const settingsOptions = {
    schema: ANY,
    namespace: [...options.base, namespace],
    releases: true,
    instance: instanceOf(options),
    file: cache?.file,
    timeoutMs: options.timeout,
    onProblem,
  };
  await withClient(context, options, async (client) => {
    const tree = new KvClient(client, { groupId: CONFIG_GROUP_ID });
    settings = new Settings(tree, settingsOptions, {
      ...follower,
      load,
      onUnlisted,
      origin: cache?.origin,
    });
    // During an outage, no socket keeps the process alive.
    const timer = setInterval(ignore, KEEP_ALIVE_MS);
    const starting = settings.start();
    try {
      await Promise.race([done, starting.then(() => done)]);
      isDone = true;
      // A short command can exit before the local copy is saved. Its own failure is the result.
      await (applying === null ? null : starting.catch(ignore));
    } finally {
      isDone = true;
      await settings.leave();
      await applying;
      clearInterval(timer);
    }
  });
}

export function loadedFrom(
  layers: readonly StoredValues[],
  release: number,
  schema: object | null,
): LoadedRelease {
  return { release, values: mergeValues(layers), schema };
}

export function instanceOf({ id, label, address }: InstanceOptions): Partial<Instance> {
  return {
    ...(id !== undefined && { id }),
    ...(address.length > 0 && { addresses: address }),
    ...(Object.keys(label).length > 0 && { labels: label }),
  };
}

function rejection(cause: unknown): KvError {
  const code = "DT_KV_SETTINGS_INVALID";
  return cause instanceof KvError
    ? cause
    : new KvError({ code, problems: [messageOf(cause)] }, { cause });
}
