import { createHash } from "node:crypto";
import { mkdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { ignore } from "@dt/codec/internal";
import { KvClient, KvError, Settings, type Instance, type StoredValues } from "@dt/kv";
import type { SettingsContent } from "@dt/kv/internal";
import type { CliContext } from "../cli-context.ts";
import { messageOf } from "../cli-error.ts";
import { withClient, type ConnectOptions } from "../client/connect.ts";
import { printable, warn, type Terminal } from "../terminal.ts";

const KEEP_ALIVE_MS = 60_000;

export interface InstanceOptions {
  readonly id?: string;
  readonly label: Readonly<Record<string, string>>;
  readonly address: readonly string[];
}

export interface FollowOptions extends ConnectOptions, InstanceOptions {
  /** False with --no-cache. */
  readonly cache?: string | false;
}

export interface LoadedRelease {
  readonly release: number;
  readonly values: StoredValues;
  readonly schema: object | null;
}

/** Accepts anything, because `apply` validates the release. */
const ANY = {
  "~standard": { version: 1, vendor: "dt", validate: () => ({ value: undefined }) },
} as const;

/**
 * Calls `apply` with each release of this instance, one at a time, until `done` resolves. The instance reports a release
 * once `apply` has resolved, and rejects the release if `apply` fails. Without the cluster, the first release comes
 * from the local copy.
 */
export async function followRelease(
  context: CliContext,
  namespace: string,
  options: FollowOptions,
  apply: (release: LoadedRelease) => Promise<void>,
  done: Promise<unknown>,
): Promise<void> {
  const { terminal } = context;
  const file = await cacheFile(terminal, namespace, options);
  let applying = Promise.resolve();
  let isStarted = false;
  let isDone = false;
  const load = async ({
    layers: [values],
    releases: [release = 0],
    schemas: [schema = null],
  }: SettingsContent): Promise<void> => {
    if (values === undefined || release === 0) {
      throw rejection(new Error("there is no release to load"));
    }
    const applied = applying.then(() => {
      if (isDone) {
        throw new Error("the instance is stopping");
      }
      return apply({ release, values, schema });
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
  const settingsOptions = {
    schema: ANY,
    namespace,
    releases: true,
    instance: instanceOf(options),
    file,
    timeoutMs: options.timeout,
    onProblem,
  };
  await withClient(context, options, async (client) => {
    const settings = new Settings(
      new KvClient(client, { groupId: CONFIG_GROUP_ID }),
      settingsOptions,
      load,
    );
    // During an outage, no socket keeps the process alive.
    const timer = setInterval(ignore, KEEP_ALIVE_MS);
    const starting = settings.start();
    try {
      await Promise.race([done, starting.then(() => done)]);
      // A short command can exit before the local copy is saved.
      await (isStarted ? starting : null);
    } finally {
      isDone = true;
      await settings.leave();
      await applying;
      clearInterval(timer);
    }
  });
}

export function instanceOf({ id, label, address }: InstanceOptions): Partial<Instance> {
  return {
    ...(id !== undefined && { id }),
    ...(address.length > 0 && { addresses: address }),
    ...(Object.keys(label).length > 0 && { labels: label }),
  };
}

function rejection(cause: unknown): KvError {
  return cause instanceof KvError
    ? cause
    : new KvError({ code: "DT_KV_SETTINGS_INVALID", problems: [messageOf(cause)] }, { cause });
}

/** The default name depends on the cluster and the instance, so that production never starts from a copy of staging. */
async function cacheFile(
  { cwd, env, stderr }: Terminal,
  namespace: string,
  options: FollowOptions,
): Promise<string | undefined> {
  const { cache, endpoints = env["DT_ENDPOINTS"] || cwd } = options;
  if (cache === false) {
    return undefined;
  }
  const state = env["XDG_STATE_HOME"] || (env["HOME"] && join(env["HOME"], ".local", "state"));
  const hash = createHash("sha256").update(
    JSON.stringify([endpoints, namespace, instanceOf(options)]),
  );
  const path = cache ?? (state && join(state, "dt", `config-${hash.digest("hex").slice(0, 32)}`));
  if (!path) {
    warn(stderr, "dt: warning: no local copy is saved, because HOME is not set; pass --cache\n");
    return undefined;
  }
  const file = resolve(cwd, path);
  // If this fails, so does writing the copy, which is reported.
  await mkdir(dirname(file), { recursive: true, mode: 0o700 }).catch(ignore);
  return file;
}
