import {
  diffValues,
  KvError,
  listNamespaces,
  type CanaryTarget,
  type Preview,
  type PublishProposal,
  type Releases,
  type ReleaseState,
  type StoredValues,
} from "@dt/kv";
import {
  findLostFormats,
  isRejected,
  keepTypes,
  type FormatCheck,
  type LostFormat,
} from "@dt/server/internal";
import { CliError, usageError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { withTreeToRead } from "../client/connect.ts";
import { warnOfOldLeader } from "../client/old-leader.ts";
import { formatJson, type OutputFormat } from "../output.ts";
import { ask, canAsk } from "../prompt.ts";
import { print, printable, warn, type Terminal } from "../terminal.ts";
import { authorOf, type AuthorOptions } from "./author.ts";
import { readDocuments, type DocumentOptions } from "./documents.ts";
import { audiencesJson, listNames, printPreview } from "./preview-text.ts";
import { changeJson, describeTarget } from "./release-text.ts";
import { followRollout, ROLLOUT_WARNING, rollingOf, type RollingFlags } from "./rolling-command.ts";
import { awaitRollout, type WaitOptions } from "./rollout.ts";
import { changeReleases, ifDenied, readReleases } from "./with-releases.ts";

/** The options of every command that changes what instances run. */
export interface NoteOptions extends AuthorOptions, WaitOptions, RollingFlags {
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

export interface PublishOptions extends NoteOptions, TargetOptions {
  readonly formatCheck: FormatCheck;
}

interface FromOptions extends DocumentOptions {
  readonly from?: string;
  readonly propertyTypes?: "text" | "infer";
}

type Propose = (releases: Releases, seen: ReleaseState) => Promise<PublishProposal>;

/** What a publish would do in one namespace. */
interface Plan extends PublishProposal {
  readonly namespace: string;
  readonly seen: ReleaseState;
  readonly preview: Preview;
  /** Empty if there is nothing to publish. */
  readonly changes: Preview["audiences"][number]["changes"];
  readonly lost: readonly LostFormat[];
  /** The release that already rolls these values out. */
  readonly rollingRelease: number | null;
}

/** Publishes the draft, or the documents at `--from`. */
export async function publishRelease(
  context: CliContext,
  namespace: string,
  options: PublishOptions & FromOptions,
): Promise<void> {
  const { from } = options;
  if (from === undefined && (options.format ?? options.keySeparator) !== undefined) {
    throw usageError("--format and --key-separator need --from");
  }
  if (from === undefined && (options.includeHidden ?? options.normalizeNumbers) !== undefined) {
    throw usageError("--include-hidden and --normalize-numbers need --from");
  }
  if (from === undefined) {
    if (options.profiles !== undefined) {
      throw usageError("--profiles and --no-profiles need --from");
    }
    if (options.propertyTypes !== undefined) {
      throw usageError("--property-types needs --from");
    }
    await publishValues(context, namespace, options, () => Promise.resolve({}));
    return;
  }
  const { values, profiles } = await readDocuments(context, from, namespace, options);
  const propose =
    (read: StoredValues, secrets?: readonly string[]): Propose =>
    async (_, { base }) => ({
      values: keepTypes(read, base?.values ?? new Map(), options.propertyTypes === "infer"),
      secrets,
    });
  const main = await plan(context, namespace, options, propose(values));
  const { secrets } = main.seen.policy;
  const plans = [];
  for (const [profile, own] of profiles) {
    // A key that is secret in the application is secret in its profiles.
    plans.push(await plan(context, `${namespace}/${profile}`, options, propose(own, secrets)));
  }
  if (plans.length > 0) {
    await warnOfOthers(context, namespace, plans, options);
  }
  await publishPlans(context, main, plans, options);
}

/** Shows the changes and publishes exactly those. Never overwrites a concurrent change. */
export async function publishValues(
  context: CliContext,
  namespace: string,
  options: PublishOptions,
  propose: Propose,
): Promise<void> {
  await publishPlans(context, await plan(context, namespace, options, propose), [], options);
}

function plan(
  context: CliContext,
  namespace: string,
  options: PublishOptions,
  propose: Propose,
): Promise<Plan> {
  const only = targetOf(options);
  const isRolling = rollingOf(options) !== undefined;
  return readReleases(context, namespace, options, async (releases, seen) => {
    const proposal = { ...(await propose(releases, seen)), only };
    const values = proposal.values ?? seen.values;
    const preview = await releases.preview(seen, proposal, options);
    const { rollout } = seen.current ?? {};
    const isResumed =
      isRolling &&
      rollout?.state === "running" &&
      diffValues(seen.base?.values ?? new Map(), values).length === 0;
    const changed = isResumed
      ? undefined
      : preview.audiences.find((each) => each.changes.length > 0);
    return {
      ...proposal,
      namespace,
      seen,
      preview,
      changes: changed?.changes ?? [],
      lost: changed === undefined ? [] : await findLostFormats(releases, preview, values),
      rollingRelease: isResumed ? rollout.release : null,
    };
  });
}

/** Checks all plans before it publishes one. The profiles go first, so that a setting that moves into one is never missing. */
async function publishPlans(
  context: CliContext,
  main: Plan,
  profiles: readonly Plan[],
  options: PublishOptions,
): Promise<void> {
  const { terminal } = context;
  const { only } = main;
  const isJson = options.output === "json";
  const rolling = rollingOf(options);
  const plans = [...profiles, main];
  const changed = plans.filter(({ changes }) => changes.length > 0);
  for (const { namespace, preview, lost } of changed) {
    const stream = isJson ? terminal.stderr : terminal.stdout;
    await print(stream, profiles.length === 0 ? "" : `${printable(namespace)}:\n`);
    await printPreview(terminal, stream, preview);
    checkFormats(terminal, lost, options);
  }
  const whom =
    only === undefined
      ? `all instances${rolling === undefined ? "" : ", in waves"}`
      : describeTarget(only);
  const isPublishing = changed.length > 0 && !options.dryRun;
  if (isPublishing) {
    const names = changed.map(({ namespace }) => namespace).join(", ");
    await confirm(terminal, `publish this in ${names} for ${whom}`, options.yes);
  }
  if (isPublishing && rolling !== undefined) {
    await warnOfOldLeader(context, options, ROLLOUT_WARNING);
  }
  const author = isPublishing ? await authorOf(context, options) : null;
  const published = new Map<Plan, number>();
  for (const each of plans) {
    const { namespace, seen, values, secrets, changes, rollingRelease } = each;
    let text = "nothing was published";
    if (changes.length === 0) {
      const why =
        rollingRelease === null
          ? describeLast(seen, each.preview)
          : `release ${rollingRelease} is rolling out these values`;
      text = `nothing to publish: ${why}`;
    } else if (author !== null) {
      const note = { ...author, comment: options.comment, only, secrets, rolling };
      const { release } = await changeReleases(context, namespace, options, (releases) =>
        values === undefined ? releases.publish(seen, note) : releases.replace(seen, values, note),
      );
      published.set(each, release);
      text = `published release ${release} for ${whom}`;
    }
    await print(
      terminal.stdout,
      isJson ? "" : `${profiles.length === 0 ? "" : `${printable(namespace)}: `}${text}\n`,
    );
  }
  if (isJson) {
    const toJson = (each: Plan): object => ({
      release: published.get(each) ?? null,
      changes: each.changes.map(changeJson),
      audiences: each.changes.length === 0 ? [] : audiencesJson(each.preview),
    });
    const more = profiles.map((each) => ({ namespace: each.namespace, ...toJson(each) }));
    await print(
      terminal.stdout,
      formatJson({ ...toJson(main), ...(more.length > 0 && { profiles: more }) }),
    );
  }
  for (const each of plans) {
    const { namespace, seen } = each;
    const release = published.get(each) ?? each.rollingRelease;
    if (rolling === undefined || release === null) {
      // A pipeline that is run again must fail again while the instances reject the release.
      const change = (seen.current?.change ?? 0) + Number(published.has(each));
      await awaitRollout(context, { namespace, change, only }, options);
    } else if (options.detach !== true && !options.dryRun) {
      await followRollout(context, namespace, release, options);
    }
  }
}

/** Throws DT_KV_RELEASE_INVALID for the lost formats that `--format-check` rejects, and warns of the others. */
function checkFormats(
  { stderr }: Terminal,
  lost: readonly LostFormat[],
  { formatCheck }: PublishOptions,
): void {
  const rejected = lost.filter((each) => isRejected(each, formatCheck));
  if (rejected.length > 0) {
    const problems = [
      ...rejected.map(({ message }) => message),
      "to publish it anyway, pass --format-check warn",
    ];
    throw new KvError({ code: "DT_KV_RELEASE_INVALID", problems });
  }
  lost.forEach(({ message }) => warn(stderr, `dt: warning: ${printable(message)}\n`));
}

/** A profile that was removed from the files is still served. */
async function warnOfOthers(
  context: CliContext,
  namespace: string,
  plans: readonly Plan[],
  options: PublishOptions,
): Promise<void> {
  const stored = await withTreeToRead(context, options, (tree) =>
    listNamespaces(tree, namespace).catch(ifDenied<string[]>([])),
  );
  const others = stored.filter(
    (name) => name !== namespace && !plans.some((each) => each.namespace === name),
  );
  if (others.length > 0) {
    warn(
      context.terminal.stderr,
      `dt: warning: these namespaces are not in the files, and keep their releases: ${listNames(others)}\n`,
    );
  }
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
