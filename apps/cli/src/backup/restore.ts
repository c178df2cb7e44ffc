import { resolve } from "node:path";
import type { GroupEntry } from "@dt/cluster";
import { placeRestored, restoredValue } from "@dt/cluster/internal";
import { moveRevisions, type TreeSurvey } from "@dt/kv";
import { PartitionState } from "@dt/mq";
import { renewSnapshot, type Member, type RenewState } from "@dt/raft";
import type { CliContext } from "../cli-context.ts";
import { formatJson } from "../output.ts";
import { SnapshotFile, type SavedGroup } from "../snapshot/snapshot-file.ts";
import { print } from "../terminal.ts";
import { firstRevision, newHistory, readHistory } from "./history.ts";
import { checkNew, makeDataDirectory, type NewGroupData, type NewPart } from "./new-directory.ts";
import { describeOmissions, NEVER_SAVED, type Omissions } from "./omissions.ts";
import { firstConfiguration, formatMembers } from "./restored-members.ts";
import { joined, RenewedLog } from "./saved-log.ts";
import { scanBackup, type BackupScan, type ScannedGroup } from "./scan.ts";
import { usageError } from "../cli-error.ts";

const CHUNK_BYTES = 64 << 10;

interface UnderReplicated {
  readonly groupId: number;
  readonly replicas: number;
  readonly wantedReplicas: number;
}

/** The part of the result that `describe` needs. */
interface Restored extends Omissions {
  readonly history: string;
  readonly keys: number;
  readonly groups: readonly number[];
  readonly underReplicated: readonly UnderReplicated[];
}

interface RestoreOptions {
  readonly data: string;
  readonly cluster: string;
  readonly node: number;
  readonly members: readonly Member[];
  readonly history?: string;
  readonly output: "table" | "json";
}

/**
 * Creates the data directory for one node of a new cluster. All nodes get identical data: the state
 * in the backup, without sessions, and with revisions that no earlier history used.
 */
export async function restoreBackup(
  { terminal }: CliContext,
  file: string,
  options: RestoreOptions,
): Promise<void> {
  const { cluster, members, node } = options;
  checkNode(options);
  const directory = resolve(terminal.cwd, options.data);
  await checkNew(directory);
  const saved = await SnapshotFile.open(resolve(terminal.cwd, file));
  try {
    const scan = await scanBackup(file, saved, terminal);
    const placed = placeRestored(
      scan.first.tree.directory,
      members.map(({ nodeId }) => nodeId),
      new Set(scan.others.map((group) => group.saved.newest.head.groupId)),
    );
    const restored = { digest: scan.digest, cluster, members, groups: [...placed] };
    const historyId =
      options.history === undefined
        ? newHistory(restored, Date.now())
        : readHistory(options.history, restored);
    const groups = groupsOf(scan, placed, historyId, options);
    await makeDataDirectory(
      { path: directory, clusterId: cluster, nodeId: node, historyId },
      groups,
    );
    const history = historyId.toString("hex");
    const { tree } = scan.first;
    const done = {
      cluster,
      node,
      history,
      keys: tree.nodes,
      revision: tree.revision + distanceOf(tree, historyId),
      groups: groups.map(({ groupId }) => groupId),
      underReplicated: underReplicated(placed),
      ...scan.omissions,
    };
    await print(
      terminal.stdout,
      options.output === "json" ? formatJson(done) : describe(file, options, done),
    );
  } finally {
    await saved.close();
  }
}

/** Returns this node's groups. The placement is the same whichever node is restored. */
function groupsOf(
  { first, others }: BackupScan,
  placed: ReadonlyMap<number, GroupEntry>,
  historyId: Buffer,
  { members, node }: RestoreOptions,
): NewGroupData[] {
  const edit = (key: string): Buffer | null => restoredValue(placed, key);
  const own = others.flatMap((group) => {
    const entry = placed.get(group.saved.newest.head.groupId);
    const voters = members.filter(({ nodeId }) => entry?.members.includes(nodeId));
    return entry?.members.includes(node) ? [newGroup(group, historyId, voters, entry)] : [];
  });
  return [newGroup(first, historyId, members, null, edit), ...own];
}

function underReplicated(placed: ReadonlyMap<number, GroupEntry>): UnderReplicated[] {
  return Array.from(placed, ([groupId, { members, replicas = members.length }]) => ({
    groupId,
    replicas: members.length,
    wantedReplicas: replicas,
  })).filter(({ replicas, wantedReplicas }) => replicas < wantedReplicas);
}

function newGroup(
  group: ScannedGroup,
  historyId: Buffer,
  voters: readonly Member[],
  entry: GroupEntry | null,
  edit?: (key: string) => Buffer | null,
): NewGroupData {
  const { saved, level, tree, partition } = group;
  const { groupId, meta } = saved.newest.head;
  const renew = (chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> => {
    if (tree !== null) {
      return moveRevisions(chunks, distanceOf(tree, historyId), level, edit);
    }
    const isEmptied = partition !== null && saved.parts.length === 1;
    return isEmptied ? withoutMessages(chunks, meta.index) : chunks;
  };
  const log = new RenewedLog(historyId, firstConfiguration(voters));
  return { groupId, entry, level, term: meta.term, parts: renewParts(saved, log, renew) };
}

async function* renewParts(
  { parts }: SavedGroup,
  log: RenewedLog,
  renew: RenewState,
): AsyncGenerator<NewPart> {
  for (const part of parts) {
    yield part.isSnapshot()
      ? { meta: log.renewMeta(part.head.meta), content: renewSnapshot(part.content(), renew) }
      : { batches: log.add(await joined(part.content())) };
  }
}

/** Empties a partition's snapshot as of the entry at `index`. Offsets continue where they ended. */
async function* withoutMessages(
  chunks: AsyncIterable<Buffer>,
  index: number,
): AsyncGenerator<Buffer> {
  const state = new PartitionState();
  await state.restoreSnapshot(chunks);
  state.forget(index);
  const source = state.takeSnapshot();
  for (let next = source.next(CHUNK_BYTES); next !== null; next = source.next(CHUNK_BYTES)) {
    yield next;
  }
}

function distanceOf({ highestRevision, lowestRevision }: TreeSurvey, historyId: Buffer): number {
  return firstRevision(historyId, highestRevision) - lowestRevision;
}

/** The first node creates the history id and the others must pass it, so that two restores cannot be mixed. */
function checkNode({ cluster, history, members, node }: RestoreOptions): void {
  const [first] = members;
  let message: string | null = null;
  if (cluster === "") {
    message = "--cluster is empty";
  } else if (!members.some(({ nodeId }) => nodeId === node)) {
    message = `node ${node} is not in --members`;
  } else if (history === undefined && node !== first?.nodeId) {
    message = `restore node ${first?.nodeId} first: it prints the commands for the other nodes, with the required --history`;
  }
  if (message !== null) {
    throw usageError(message);
  }
}

function describe(
  file: string,
  { cluster, data, members, node, history: given }: RestoreOptions,
  done: Restored,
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
    const alike = `--cluster ${quote(cluster)} --members ${formatMembers(members)} --history ${history}`;
    lines.push(
      "before you start this node, restore the other nodes from the same file:",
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
