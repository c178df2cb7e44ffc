import { diffValues, Releases, type StoredValues, type ValueChange } from "@dt/kv";
import type { CliContext } from "../cli-context.ts";
import { withTreeToRead, type ConnectOptions } from "../client/connect.ts";
import { formatJson, type OutputFormat } from "../output.ts";
import { print, type Terminal } from "../terminal.ts";
import { changeJson, describeValues } from "./release-text.ts";

interface DiffOptions extends ConnectOptions {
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
  const changes = await withTreeToRead(
    context,
    options,
    async (tree) => {
      const releases = new Releases(tree, namespace);
      const before = await readVersion(releases, from);
      return diffValues(before, await readVersion(releases, to));
    },
    { isLong: true },
  );
  await printChanges(context.terminal, changes, options.output);
}

/** Without a version, reads the release that the draft is based on. */
async function readVersion(
  releases: Releases,
  version: Version | undefined,
): Promise<StoredValues> {
  if (typeof version === "number") {
    return (await releases.release(version)).values;
  }
  const { base, values } = await releases.state();
  return version === "draft" ? values : (base?.values ?? new Map());
}

export async function printChanges(
  { stdout }: Terminal,
  changes: readonly ValueChange[],
  output: OutputFormat,
): Promise<void> {
  const text = output === "json" ? formatJson(changes.map(changeJson)) : describeValues(changes);
  await print(stdout, text);
}
