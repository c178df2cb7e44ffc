import { secretsOf } from "@dt/kv/internal";
import type { CliContext } from "../../cli-context.ts";
import { usageError } from "../../cli-error.ts";
import { trimKey } from "../../kv/trim-key.ts";
import { readRelease } from "../inspect/namespace-commands.ts";
import { publishValues, type PublishOptions } from "./publish-command.ts";
import { isWithin } from "../release-text.ts";
import { checkExists, readReleases } from "../with-releases.ts";

interface PromoteOptions extends PublishOptions {
  readonly release?: number;
  readonly keep: readonly string[];
}

/** Publishes a release of one namespace in another. Its secret keys become secret there too. */
export async function promoteRelease(
  context: CliContext,
  from: string,
  to: string,
  options: PromoteOptions,
): Promise<void> {
  const source = await readReleases(context, from, options, async (releases, seen) => {
    checkExists(from, seen);
    const found = await readRelease(context.terminal, releases, seen, options.release);
    return { ...found, seen };
  });
  const kept = options.keep.map(trimKey);
  const comment = options.comment || `promoted from ${from}, release ${source.release}`;
  await publishValues(context, to, { ...options, comment }, async (releases, target) => {
    const stable = target.current?.release ?? 0;
    const own =
      stable === 0 || kept.length === 0 ? [] : [...(await releases.release(stable)).values];
    // A mistyped key would silently overwrite the value that it should protect.
    const unknown = kept.find(
      (key) => ![...own, ...source.values].some(([name]) => isWithin(name, key)),
    );
    if (unknown !== undefined) {
      throw usageError(`--keep ${unknown}: neither namespace has this key`);
    }
    const values = new Map([
      ...[...source.values].filter(
        ([name]) => !kept.some((key) => isWithin(name, key) || isWithin(key, name)),
      ),
      ...own.filter(([name]) => kept.some((key) => isWithin(name, key))),
    ]);
    const { policy, relatedSecrets = [] } = source.seen;
    const masked = secretsOf(target);
    const unmasked = relatedSecrets.filter((key) => !masked.includes(key));
    const secrets = [...policy.secrets, ...unmasked];
    const { mergedProfiles, files } = source;
    return { values, secrets, mergedProfiles, files };
  });
}
