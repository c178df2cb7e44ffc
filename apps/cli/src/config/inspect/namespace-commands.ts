import { KvError, Releases, type Release, type ReleaseState } from "@dt/kv";
import { listNamespaces, maskValues } from "@dt/kv/internal";
import type { CliContext } from "../../cli-context.ts";
import { CliError, usageError } from "../../cli-error.ts";
import { withTreeToRead } from "../../client/connect.ts";
import type { AdminCommandOptions } from "../../cluster/admin.ts";
import { trimKey } from "../../kv/trim-key.ts";
import { valueJson } from "../../kv/value-json.ts";
import { formatJson, formatTable, printOutput } from "../../output.ts";
import { canAsk } from "../../prompt.ts";
import { print, printable, warn, type Terminal } from "../../terminal.ts";
import { listNames } from "../publish/preview-text.ts";
import { confirm } from "../publish/publish-command.ts";
import { hiddenKeys } from "../hidden-keys.ts";
import { describeAssignment, describeValue, isWithin } from "../release-text.ts";
import { changeReleases, checkExists, readReleases } from "../with-releases.ts";

interface GetOptions extends AdminCommandOptions {
  readonly release?: number | "draft";
  readonly reveal: boolean;
}

/** Lists the namespaces at and below `prefix`. A corrupt one is reported in place. */
export async function showNamespaces(
  context: CliContext,
  prefix: string,
  options: AdminCommandOptions,
): Promise<void> {
  const found = await withTreeToRead(
    context,
    options,
    async (tree) => {
      const summaries: Summary[] = [];
      for (const namespace of await listNamespaces(tree, trimKey(prefix))) {
        summaries.push(await summarize(new Releases(tree, namespace)));
      }
      return summaries;
    },
    { isLong: true },
  );
  const rows = found.map(({ namespace, current, draftEdits, problem }) => [
    printable(namespace),
    printable(problem ?? (current === null ? "none" : describeAssignment(current))),
    draftEdits,
    current === null ? "-" : new Date(current.timeMs).toISOString(),
    printable(current?.author ?? "-"),
  ]);
  const head = ["namespace", "release", "draft edits", "changed", "author"];
  await printOutput(context, options, found, () => formatTable(head, rows));
}

interface Summary extends Pick<ReleaseState, "current"> {
  readonly namespace: string;
  readonly draftEdits: number;
  readonly problem: string | null;
}

async function summarize(releases: Releases): Promise<Summary> {
  const { namespace } = releases;
  try {
    const { current, draft } = await releases.state();
    return { namespace, current, draftEdits: draft.length, problem: null };
  } catch (error) {
    if (error instanceof KvError && error.code.startsWith("DT_KV_RELEASE_")) {
      return { namespace, current: null, draftEdits: 0, problem: error.message };
    }
    throw error;
  }
}

/** Prints the values of a release, those below a key, or one value byte for byte. */
export async function showValues(
  context: CliContext,
  namespace: string,
  given: string,
  options: GetOptions,
): Promise<void> {
  const { terminal } = context;
  const key = trimKey(given);
  const { release, values, seen } = await readReleases(
    context,
    namespace,
    options,
    async (releases, state) => {
      checkExists(namespace, state);
      const found =
        options.release === "draft"
          ? { release: null, values: state.values }
          : await readRelease(terminal, releases, state, options.release);
      return { ...found, seen: state };
    },
  );
  const selected = new Map([...values].filter(([name]) => key === "" || isWithin(name, key)));
  const single = values.get(key);
  const hidden = options.reveal
    ? new Set<string>()
    : hiddenKeys(terminal, [...selected.keys()], [seen]);
  const shown = [...maskValues(selected, hidden)];
  if (key !== "" && shown.length === 0) {
    throw new CliError({
      code: "DT_CLI_NOT_FOUND",
      key: `${key} in namespace ${namespace}`,
      kind: "setting",
    });
  }
  const isListing = options.output !== "json" && !(single instanceof Buffer);
  if (hidden.size > 0 && !(isListing && terminal.stdout.isTTY === true)) {
    // A program would take the mask for the value.
    const what =
      hidden.size === 1
        ? "is secret: pass --reveal to print it"
        : "are secret: pass --reveal to print them";
    throw usageError(`${listNames([...hidden])} ${what}`);
  }
  if (options.output === "json") {
    const entries = shown.map(([name, value]) => ({ key: name, ...valueJson(value) }));
    await print(terminal.stdout, formatJson({ release, values: entries }));
  } else if (single instanceof Buffer) {
    await print(
      terminal.stdout,
      terminal.stdout.isTTY === true ? `${single.toString()}\n` : single,
    );
  } else {
    const lines = shown.flatMap(([name, value]) => describeValue(name, value));
    await print(terminal.stdout, lines.map((line) => `${line}\n`).join(""));
  }
}

/** Reads a release. The default is the one that instances outside a canary run. */
export async function readRelease(
  { stderr }: Terminal,
  releases: Releases,
  { current }: ReleaseState,
  number: number | undefined,
): Promise<Release> {
  if (number !== undefined) {
    return releases.release(number);
  }
  if (current === null || current.release === 0) {
    throw usageError(
      `${releases.namespace} has no release for all instances: publish one, or pass --release`,
    );
  }
  if (current.rules.length > 0) {
    const assignment = describeAssignment(current);
    warn(
      stderr,
      `dt: using release ${current.release}; ${releases.namespace} has a canary (${assignment})\n`,
    );
  }
  return releases.release(current.release);
}

/** Deletes a namespace. Unlike a publish, this cannot be rolled back, so a script must confirm it too. */
export async function deleteNamespace(
  context: CliContext,
  namespace: string,
  options: AdminCommandOptions & { readonly yes: boolean },
): Promise<void> {
  const { terminal } = context;
  const { seen, instances } = await readReleases(
    context,
    namespace,
    options,
    async (releases, state) => ({
      seen: state,
      instances: (await releases.instances()).flatMap((each) =>
        each instanceof KvError ? [] : each.id,
      ),
    }),
  );
  checkExists(namespace, seen);
  if (instances.length > 0) {
    warn(
      terminal.stderr,
      `dt: warning: these instances follow the namespace: ${listNames(instances)}\n`,
    );
  }
  const what = `delete all releases, the draft and the history of ${namespace}`;
  if (!options.yes && !canAsk(terminal)) {
    throw usageError(`pass --yes to ${what}`);
  }
  await confirm(terminal, what, options.yes);
  await changeReleases(context, namespace, options, (releases) => releases.delete(seen));
  await printOutput(
    context,
    options,
    { namespace, state: "deleted" },
    () => `deleted ${printable(namespace)}\n`,
  );
}
