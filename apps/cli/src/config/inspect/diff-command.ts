import type { StoredValues, ValueChange } from "@dt/kv";
import { diffValues, maskChanges, secretsOf } from "@dt/kv/internal";
import type { CliContext } from "../../cli-context.ts";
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

export async function printChanges(
  { stdout }: Terminal,
  changes: readonly ValueChange[],
  output: OutputFormat,
): Promise<void> {
  const text = output === "json" ? formatJson(changes.map(changeJson)) : describeValues(changes);
  await print(stdout, text);
}
