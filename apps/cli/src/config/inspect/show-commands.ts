import { KvError, Releases, type ReleaseChange, type RunningInstance } from "@dt/kv";
import type { CliContext } from "../../cli-context.ts";
import { withTreeToRead } from "../../client/connect.ts";
import type { AdminCommandOptions } from "../../cluster/admin.ts";
import { formatTable, printOutput } from "../../output.ts";
import { printable } from "../../terminal.ts";
import { describeAssignment } from "../release-text.ts";
import { warnOfNoRelease } from "../with-releases.ts";

interface HistoryOptions extends AdminCommandOptions {
  readonly limit: number;
}

export async function showReleases(
  context: CliContext,
  namespace: string,
  options: HistoryOptions,
): Promise<void> {
  const changes = await withTreeToRead(context, options, (tree) =>
    new Releases(tree, namespace).history(options.limit),
  );
  if (changes.length === 0) {
    warnOfNoRelease(context.terminal, namespace);
  }
  const head = ["time", "author", "what", "assignment", "comment"];
  await printOutput(context, options, changes.map(toJson), () =>
    formatTable(head, changes.map(changeRow)),
  );
}

/** An invalid record is reported in place, so that it does not hide the others. */
function toJson<T>(record: T | KvError): T | { readonly problem: string } {
  return record instanceof KvError ? { problem: record.message } : record;
}

function changeRow(change: ReleaseChange | KvError): string[] {
  if (change instanceof KvError) {
    return ["-", "-", "-", "-", printable(change.message)];
  }
  const { author, onBehalfOf, comment, kind, newest, timeMs } = change;
  return [
    new Date(timeMs).toISOString(),
    printable(onBehalfOf === undefined ? author : `${author} (for ${onBehalfOf})`),
    { publish: `publish ${newest}`, gray: "canary", rollback: kind, promote: kind }[kind],
    describeAssignment(change),
    printable(comment),
  ];
}

export async function showWho(
  context: CliContext,
  namespace: string,
  options: AdminCommandOptions,
): Promise<void> {
  const instances = await withTreeToRead(
    context,
    options,
    async (tree) => {
      const releases = new Releases(tree, namespace);
      if ((await releases.history(1)).length === 0) {
        warnOfNoRelease(context.terminal, namespace);
      }
      return releases.instances();
    },
    { isLong: true },
  );
  const head = ["instance", "address", "labels", "release", "since", "problem"];
  await printOutput(context, options, instances.map(toJson), () =>
    formatTable(head, instances.map(instanceRow)),
  );
}

function instanceRow(instance: RunningInstance | KvError): string[] {
  if (instance instanceof KvError) {
    return ["-", "-", "-", "-", "-", printable(instance.message)];
  }
  const { addresses, due, id, labels, problem, release, starting, timeMs } = instance;
  const running = starting === undefined ? release || "none" : `starting ${starting}`;
  const isLate = (starting ?? release) !== due;
  return [
    printable(id),
    printable(addresses[0] ?? ""),
    printable(
      Object.entries(labels)
        .map((pair) => pair.join("="))
        .join(" "),
    ),
    `${running}${isLate ? `, not ${due === 0 ? "none" : due}` : ""}`,
    new Date(timeMs).toISOString(),
    printable(problem ?? ""),
  ];
}
