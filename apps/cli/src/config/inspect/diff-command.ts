import type { ReleaseState, StoredValues, ValueChange } from "@dt/kv";
import { diffBytes, diffValues, maskChanges, secretsOf } from "@dt/kv/internal";
import type { CliContext } from "../../cli-context.ts";
import { CliError } from "../../cli-error.ts";
import type { ConnectOptions } from "../../client/connect.ts";
import { formatJson, type OutputFormat } from "../../output.ts";
import { print, type Terminal } from "../../terminal.ts";
import { warnOfDeniedMarks } from "../hidden-keys.ts";
import { changeJson, describeValues } from "../release-text.ts";
import { exists, readReleases, warnOfNoRelease } from "../with-releases.ts";

interface DiffOptions extends ConnectOptions {
  readonly reveal: boolean;
  readonly output: OutputFormat;
}

type Version = number | "draft";

/** Prints the differences between a release and another release or the draft. */
export async function diffReleases(
  context: CliContext,
  namespace: string,
  from: Version | undefined,
  to: Version,
  options: DiffOptions,
): Promise<void> {
  const changes = await readReleases(context, namespace, options, async (releases, seen) => {
    if (!exists(seen)) {
      warnOfNoRelease(context.terminal, namespace);
    }
    // Without a version, the diff starts from the release that the draft is based on.
    const read = async (version: Version | undefined): Promise<StoredValues> =>
      typeof version === "number"
        ? (await releases.release(version)).values
        : ((version === "draft" ? seen.values : seen.base?.values) ?? new Map());
    const differences = diffValues(await read(from), await read(to));
    warnOfDeniedMarks(context.terminal, options.reveal || differences.length === 0 ? [] : [seen]);
    return maskChanges(differences, options.reveal ? [] : secretsOf(seen));
  });
  await printChanges(context.terminal, changes, options.output);
}

/** Compares the releases that instances outside a canary run. A key that is secret in either namespace is masked in both. */
export async function diffNamespaces(
  context: CliContext,
  from: string,
  to: string,
  options: DiffOptions,
): Promise<void> {
  const read = (namespace: string): Promise<readonly [ReleaseState, StoredValues]> =>
    readReleases(context, namespace, options, async (releases, seen) => {
      if (seen.current === null) {
        throw new CliError({
          code: "DT_CLI_NOT_FOUND",
          key: `config/${namespace}`,
          kind: "namespace",
        });
      }
      const { release } = seen.current;
      return [seen, release === 0 ? new Map() : (await releases.release(release)).values];
    });
  const [[first, before], [second, after]] = [await read(from), await read(to)];
  const differences = diffBytes(before, after);
  const masked = options.reveal || differences.length === 0 ? [] : [first, second];
  warnOfDeniedMarks(context.terminal, masked);
  const changes = maskChanges(differences, masked.flatMap(secretsOf));
  await printChanges(context.terminal, changes, options.output);
}

export async function printChanges(
  { stdout }: Terminal,
  changes: readonly ValueChange[],
  output: OutputFormat,
): Promise<void> {
  const text = output === "json" ? formatJson(changes.map(changeJson)) : describeValues(changes);
  await print(stdout, text);
}
