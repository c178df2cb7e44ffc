import { resolve } from "node:path";
import { restoreBackup, type RestoredNode } from "@dt/cluster";
import { formatMembers } from "@dt/cluster/internal";
import type { Member } from "@dt/raft";
import type { CliContext } from "../cli-context.ts";
import { printOutput } from "../output.ts";
import { backupOptions } from "./backup-options.ts";
import { describeOmissions, NEVER_SAVED } from "./omission-text.ts";

interface RestoreOptions {
  readonly data: string;
  readonly cluster: string;
  readonly node: number;
  readonly members: readonly Member[];
  readonly history?: string;
  readonly longRevisions?: boolean;
  readonly snapshot: readonly string[];
  readonly output: "table" | "json";
}

/** Creates the data directory for one node of a new cluster. */
export async function restoreCommand(
  context: CliContext,
  file: string,
  options: RestoreOptions,
): Promise<void> {
  const { terminal } = context;
  const done = await restoreBackup(resolve(terminal.cwd, file), {
    ...backupOptions(terminal, file),
    members: options.members,
    history: options.history,
    longRevisions: options.longRevisions,
    snapshots: options.snapshot.map((name) => resolve(terminal.cwd, name)),
    clusterId: options.cluster,
    nodeId: options.node,
    dataDir: resolve(terminal.cwd, options.data),
  });
  await printOutput(context, options, done, () => describe(file, options, done));
}

function describe(
  file: string,
  { cluster, data, members, node, history: given, longRevisions, snapshot }: RestoreOptions,
  done: RestoredNode,
): string {
  const { history, keys, groups } = done;
  const lines = [`restored ${keys} keys as node ${node} of cluster ${cluster}, history ${history}`];
  const [, ...others] = groups;
  if (others.length > 0) {
    lines.push(`with ${others.length === 1 ? "group" : "groups"} ${others.join(", ")}`);
  }
  if (done.underReplicated.length > 0) {
    const ids = done.underReplicated.map(({ groupId }) => groupId).join(", ");
    lines.push(`under-replicated groups, until you add nodes with dt cluster add: ${ids}`);
  }
  lines.push(`${describeOmissions("not restored", done)}${NEVER_SAVED}`.trimEnd());
  const nodes = members.filter(({ nodeId }) => nodeId !== node);
  if (given === undefined && nodes.length > 0) {
    const snapshots = snapshot.map((name) => ` --snapshot ${quote(name)}`).join("");
    const alike = `--cluster ${quote(cluster)} --members ${formatMembers(members)} --history ${history}${longRevisions === true ? " --long-revisions" : ""}${snapshots}`;
    lines.push(
      "before you start this node, restore the other nodes from the same file, each into its own data directory:",
      ...nodes.map(
        ({ nodeId }) =>
          `  dt backup restore ${quote(file)} --data ${quote(data)} --node ${nodeId} ${alike}`,
      ),
    );
  }
  return `${lines.join("\n")}\n`;
}

/** Quotes a shell argument. */
function quote(text: string): string {
  return /^[\w./:=@%+-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
