import { Releases, type CanaryTarget, type Preview, type Release, type ReleaseState } from "@dt/kv";
import { CliError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { withTree, withTreeToRead, type ConnectOptions } from "../client/connect.ts";
import { printable } from "../kv/node-text.ts";
import { formatJson, type OutputFormat } from "../output.ts";
import { ask, canAsk } from "../prompt.ts";
import { print, type Terminal } from "../terminal.ts";
import { readDocuments } from "./documents.ts";
import { audiencesJson, printPreview } from "./preview-text.ts";
import { authorOf, changeJson, describeTarget, type AuthorOptions } from "./release-text.ts";

export interface NoteOptions extends ConnectOptions, AuthorOptions {
  readonly comment: string;
  readonly yes: boolean;
  readonly output: OutputFormat;
}

export interface TargetOptions {
  readonly label: Readonly<Record<string, string>>;
  readonly address: readonly string[];
  readonly percent?: number;
}

interface PublishOptions extends NoteOptions, TargetOptions {
  readonly from?: string;
  readonly dryRun: boolean;
}

/** Shows the changes and publishes exactly those. Never overwrites a concurrent change. */
export async function publishRelease(
  context: CliContext,
  namespace: string,
  options: PublishOptions,
): Promise<void> {
  const { terminal } = context;
  const { from } = options;
  const only = targetOf(options);
  const documents = from === undefined ? null : await readDocuments(terminal, from);
  const { seen, preview } = await withTreeToRead(
    context,
    options,
    async (tree) => {
      const releases = new Releases(tree, namespace);
      const state = await releases.state();
      return {
        seen: state,
        preview: await releases.preview(state, { values: documents ?? undefined, only }),
      };
    },
    { isLong: true },
  );
  const changes = preview.audiences.find((each) => each.changes.length > 0)?.changes ?? [];
  const isJson = options.output === "json";
  const report = (text: string, release: number | null): Promise<void> => {
    const audiences = changes.length === 0 ? [] : audiencesJson(preview);
    const json = { release, changes: changes.map(changeJson), audiences };
    return print(terminal.stdout, isJson ? formatJson(json) : text);
  };
  if (changes.length === 0) {
    await report(`nothing to publish: ${describeLast(seen, preview)}\n`, null);
    return;
  }
  await printPreview(terminal, isJson ? terminal.stderr : terminal.stdout, preview);
  if (options.dryRun) {
    await report("nothing was published\n", null);
    return;
  }
  const whom = only === undefined ? "all instances" : describeTarget(only);
  await confirm(terminal, `publish this in ${namespace} for ${whom}`, options.yes);
  const note = { author: authorOf(options, terminal), comment: options.comment, only };
  const publish = (releases: Releases): Promise<Release> =>
    documents === null ? releases.publish(seen, note) : releases.replace(seen, documents, note);
  const { release } = await withTree(context, { ...options, exactlyOnce: true }, (tree) =>
    publish(new Releases(tree, namespace)),
  );
  await report(`published release ${release} for ${whom}\n`, release);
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
