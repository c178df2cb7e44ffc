import type { CanaryTarget, Preview, PublishProposal, Releases, ReleaseState } from "@dt/kv";
import { CliError, usageError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { formatJson, type OutputFormat } from "../output.ts";
import { ask, canAsk } from "../prompt.ts";
import { print, printable, type Terminal } from "../terminal.ts";
import type { SourceOptions } from "../tree/read-documents.ts";
import { authorOf, type AuthorOptions } from "./author.ts";
import { readDocuments } from "./documents.ts";
import { audiencesJson, printPreview } from "./preview-text.ts";
import { changeJson, describeTarget } from "./release-text.ts";
import { awaitRollout, type WaitOptions } from "./rollout.ts";
import { changeReleases, readReleases } from "./with-releases.ts";

/** The options of every command that changes what instances run. */
export interface NoteOptions extends AuthorOptions, WaitOptions {
  readonly comment: string;
  readonly yes: boolean;
  readonly reveal: boolean;
  readonly output: OutputFormat;
}

export interface TargetOptions {
  readonly label: Readonly<Record<string, string>>;
  readonly address: readonly string[];
  readonly percent?: number;
}

export interface PublishOptions extends NoteOptions, TargetOptions {}

/** Publishes the draft, or the documents at `--from`. */
export async function publishRelease(
  context: CliContext,
  namespace: string,
  options: PublishOptions & SourceOptions & { readonly from?: string },
): Promise<void> {
  const { from } = options;
  if (from === undefined && (options.format ?? options.keySeparator) !== undefined) {
    throw usageError("--format and --key-separator need --from");
  }
  if (from === undefined && (options.includeHidden ?? options.normalizeNumbers) !== undefined) {
    throw usageError("--include-hidden and --normalize-numbers need --from");
  }
  const values =
    from === undefined ? undefined : await readDocuments(context.terminal, from, options);
  await publishValues(context, namespace, options, () => Promise.resolve({ values }));
}

/** Shows the changes and publishes exactly those. Never overwrites a concurrent change. */
export async function publishValues(
  context: CliContext,
  namespace: string,
  options: PublishOptions,
  propose: (releases: Releases, seen: ReleaseState) => Promise<PublishProposal>,
): Promise<void> {
  const { terminal } = context;
  const only = targetOf(options);
  const { seen, preview, values, secrets } = await readReleases(
    context,
    namespace,
    options,
    async (releases, state) => {
      const proposal = { ...(await propose(releases, state)), only };
      return {
        ...proposal,
        seen: state,
        preview: await releases.preview(state, proposal, options),
      };
    },
  );
  const changes = preview.audiences.find((each) => each.changes.length > 0)?.changes ?? [];
  const isJson = options.output === "json";
  const report = (text: string, release: number | null): Promise<void> => {
    const audiences = changes.length === 0 ? [] : audiencesJson(preview);
    const json = { release, changes: changes.map(changeJson), audiences };
    return print(terminal.stdout, isJson ? formatJson(json) : text);
  };
  const change = seen.current?.change ?? 0;
  if (changes.length === 0) {
    await report(`nothing to publish: ${describeLast(seen, preview)}\n`, null);
    // A pipeline that is run again must fail again while the instances reject the release.
    await awaitRollout(context, { namespace, change, only }, options);
    return;
  }
  await printPreview(terminal, isJson ? terminal.stderr : terminal.stdout, preview);
  if (options.dryRun) {
    await report("nothing was published\n", null);
    return;
  }
  const whom = only === undefined ? "all instances" : describeTarget(only);
  await confirm(terminal, `publish this in ${namespace} for ${whom}`, options.yes);
  const note = { ...(await authorOf(context, options)), comment: options.comment, only, secrets };
  const { release } = await changeReleases(context, namespace, options, (releases) =>
    values === undefined ? releases.publish(seen, note) : releases.replace(seen, values, note),
  );
  await report(`published release ${release} for ${whom}\n`, release);
  await awaitRollout(context, { namespace, change: change + 1, only }, options);
}

function describeLast({ base }: ReleaseState, { audiences }: Preview): string {
  if (base === null) {
    return "there is no draft and no release";
  }
  if (audiences.some(({ from }) => from !== base.release)) {
    return "the instances already have these values";
  }
  const { author, comment, release, timeMs } = base;
  const why = comment === "" ? "" : `: ${comment}`;
  const when = new Date(timeMs).toISOString();
  return printable(`no changes since release ${release}, published by ${author} at ${when}${why}`);
}

/** Returns undefined if the release is for all instances. */
export function targetOf({ address, label, percent }: TargetOptions): CanaryTarget | undefined {
  const target: CanaryTarget = {
    ...(address.length === 0 ? {} : { addresses: address }),
    ...(Object.keys(label).length === 0 ? {} : { labels: label }),
    ...(percent === undefined ? {} : { percent }),
  };
  return Object.keys(target).length === 0 ? undefined : target;
}

/** Asks for confirmation on a terminal. A script proceeds without it. */
export async function confirm(
  terminal: Terminal,
  what: string,
  isConfirmed: boolean,
): Promise<void> {
  if (isConfirmed || !canAsk(terminal)) {
    return;
  }
  const reply = await ask(terminal, `dt: ${printable(what)}? [y/N] `);
  if (!/^y(?:es)?$/iu.test(reply.trim())) {
    throw new CliError({ code: "DT_CLI_INTERRUPTED" });
  }
}
