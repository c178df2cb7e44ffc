import { KvError } from "@dt/kv";
import { checkSecretsKnown, isAtOrBelow, secretName, secretsIn, secretsOf } from "@dt/kv/internal";
import type { CliContext } from "../../cli-context.ts";
import { usageError } from "../../cli-error.ts";
import { trimKey } from "../../kv/trim-key.ts";
import { readRelease } from "../inspect/namespace-commands.ts";
import { listNames } from "./preview-text.ts";
import {
  checkSecretKeys,
  publishValues,
  targetOf,
  type PublishOptions,
} from "./publish-command.ts";
import { isWithin } from "../release-text.ts";
import { checkExists, readReleases } from "../with-releases.ts";

interface PromoteOptions extends PublishOptions {
  readonly release?: number;
  readonly keep: readonly string[];
  readonly copySecret: readonly string[];
}

/** Publishes a release of one namespace in another. Its secret keys become secret there too, and keep the values that they have there. */
export async function promoteRelease(
  context: CliContext,
  from: string,
  to: string,
  options: PromoteOptions,
): Promise<void> {
  const source = await readReleases(context, from, options, async (releases, seen) => {
    checkExists(from, seen);
    checkSecretsKnown(seen);
    const found = await readRelease(context.terminal, releases, seen, options.release);
    return { ...found, seen };
  });
  const kept = options.keep.map(trimKey);
  const copied = options.copySecret.map(trimKey);
  const deleted = options.deleteSecret?.map(trimKey) ?? [];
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
    const promoted = new Map(
      [...source.values].filter(
        ([name]) => !kept.some((key) => isWithin(name, key) || isWithin(key, name)),
      ),
    );
    const { policy, relatedSecrets = [] } = source.seen;
    const masked = secretsOf(target);
    const unmasked = relatedSecrets.filter((key) => !masked.includes(key));
    const secrets = [...policy.secrets, ...unmasked];
    const marks = [...masked, ...secrets];
    checkSecretKeys("--copy-secret", copied, marks);
    const withheld = secretsIn(promoted, marks)
      .map(([key]) => key)
      .filter((key) => !copied.some((root) => isAtOrBelow(key, root)));
    withheld.forEach((key) => promoted.delete(key));
    const values = new Map([
      ...promoted,
      ...own.filter(([name]) => kept.some((key) => isWithin(name, key))),
    ]);
    const { keptSecrets } = await releases.nextValues(target, {
      values,
      secrets,
      only: targetOf(options),
      deleteSecrets: deleted,
    });
    const present = new Set(keptSecrets.map((key) => secretName(key, marks)));
    rejectMissing(
      to,
      withheld.filter(
        (key) =>
          !present.has(secretName(key, marks)) && !deleted.some((root) => isAtOrBelow(key, root)),
      ),
    );
    const { mergedProfiles, files } = source;
    return { values, secrets, mergedProfiles, files, sourceOfSecret: () => from };
  });
}

/** The promoted settings may need a secret, but the source's value may be wrong for the target. */
function rejectMissing(target: string, keys: readonly string[]): void {
  if (keys.length > 0) {
    const problems = [
      `${target} has no value for these secrets: ${listNames(keys)}`,
      "publish its own values first, pass --copy-secret KEY for the source's value, or pass --delete-secret KEY for none",
    ];
    throw new KvError({ code: "DT_KV_RELEASE_INVALID", problems });
  }
}
