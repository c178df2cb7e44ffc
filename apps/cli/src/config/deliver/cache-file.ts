import { createHash } from "node:crypto";
import { mkdir, readdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { ignore } from "@dt/codec/internal";
import type { Instance } from "@dt/kv";
import { originEndpoints, SettingsFile, type KeptSettings } from "@dt/kv/internal";
import { resolveEndpoints } from "../../client/endpoints.ts";
import { warn, type Terminal } from "../../terminal.ts";

const DEFAULT_NAME = /^config-[\da-f]{32}$/u;

interface CacheOptions {
  readonly endpoints?: string;
  /** False with --no-cache. */
  readonly cache?: string | false;
  readonly base: readonly string[];
}

/** What a copy records, so that the same instance finds it with other endpoints. */
interface Origin {
  readonly endpoints: readonly string[];
  readonly instance: string;
}

/** Returns the path of the local copy. The default name depends on the endpoints, so that production never starts from a copy of staging. */
export async function openCache(
  terminal: Terminal,
  namespace: string,
  instance: Partial<Instance>,
  options: CacheOptions,
): Promise<{ readonly file: string; readonly origin: Origin } | null> {
  const { cwd, env, stderr } = terminal;
  const { cache, base, endpoints = env["DT_ENDPOINTS"] || undefined } = options;
  if (cache === false) {
    return null;
  }
  const state = env["XDG_STATE_HOME"] || (env["HOME"] && join(env["HOME"], ".local", "state"));
  const hash = createHash("sha256").update(
    JSON.stringify([endpoints ?? cwd, namespace, instance, ...base]),
  );
  const path = cache ?? (state && join(state, "dt", `config-${hash.digest("hex").slice(0, 32)}`));
  if (!path) {
    warn(stderr, "dt: warning: no local copy is saved, because HOME is not set; pass --cache\n");
    return null;
  }
  const file = resolve(cwd, path);
  // The clusters of `dt dev` in different directories have the same addresses.
  const addresses =
    endpoints === undefined ? [] : (await resolveEndpoints(endpoints, terminal)).addresses;
  const origin = {
    endpoints: originEndpoints(addresses),
    instance: JSON.stringify(instance),
  };
  // If one of these fails, so does writing the copy, which is reported.
  await mkdir(dirname(file), { recursive: true, mode: 0o700 }).catch(ignore);
  if (cache === undefined) {
    await adoptLatest(file, [...base, namespace], origin).catch(ignore);
  }
  return { file, origin };
}

/** Copies the instance's latest copy to `file` if it was saved with other endpoints of the same cluster. */
async function adoptLatest(file: string, namespaces: string[], origin: Origin): Promise<void> {
  const copies: KeptSettings[] = [];
  let own: KeptSettings | null = null;
  for (const name of (await readdir(dirname(file))).filter((each) => DEFAULT_NAME.test(each))) {
    const path = join(dirname(file), name);
    // Most files belong to other namespaces.
    const kept = await new SettingsFile(path, namespaces).read().catch(() => null);
    if (path === file) {
      own = kept;
    }
    if (kept !== null && (path === file || isRelated(kept, origin))) {
      copies.push(kept);
    }
  }
  const clusters = new Set(copies.map((each) => each.origin?.clusterId).filter(Boolean));
  const [latest] = copies.toSorted((a, b) => b.savedMs - a.savedMs);
  if (latest !== undefined && latest.savedMs > (own?.savedMs ?? 0) && clusters.size === 1) {
    await new SettingsFile(file, namespaces).write(latest);
  }
}

/**
 * During an outage, only the addresses identify a cluster. One shared address is not enough, because a machine can move to another
 * cluster. The list must keep most of the saved addresses, or add none.
 */
function isRelated(kept: KeptSettings, { endpoints, instance }: Origin): boolean {
  const saved = kept.origin?.instance === instance ? (kept.origin.endpoints ?? []) : [];
  const shared = endpoints.filter((each) => saved.includes(each)).length;
  return shared > 0 && (2 * shared > saved.length || shared === endpoints.length);
}
