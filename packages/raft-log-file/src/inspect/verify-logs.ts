import { join } from "node:path";
import { readIdentity } from "../directory/identity-file.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { LogError, type LogFault, failIo } from "../log-error.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";
import { JOURNAL_NAMES } from "../journal/journal-file.ts";
import { type DurableFiles, durableFiles } from "./durable-files.ts";
import { ExpectedLog } from "./expected-log.ts";
import { RecordCursor } from "./record-cursor.ts";
import { type OnSegment, SegmentCounter } from "./segment-progress.ts";

/** The verification result for one replica of a group's log. */
export interface VerifiedCopy {
  /** The group's directory. */
  readonly directory: string;
  /** 0 for an empty log. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The commit index in its status: a lower bound, or 0 if unknown. */
  readonly commitIndex: number;
  /** The corruption or missing data after `lastIndex`, or null if the replica is intact. */
  readonly damage: LogFault | null;
}

/** One replica's record at the index where the replicas differ. */
export interface DifferingRecord {
  readonly directory: string;
  readonly term: number;
  readonly chain: number;
  readonly payloadBytes: number;
}

/** The first index at which the replicas differ. */
export interface LogDifference {
  readonly index: number;
  /**
   * `content`: the terms match but the bytes differ, which is always an error. `term`: the entries
   * are from different leaders, which is valid only after the commit index.
   */
  readonly kind: "content" | "term";
  /** True if any replica's status shows the index as committed. */
  readonly isCommitted: boolean;
  readonly records: readonly DifferingRecord[];
}

/** The result of `verifyLogs` for one group. */
export interface LogVerification {
  readonly groupId: number;
  readonly copies: readonly VerifiedCopy[];
  /**
   * The number of entries that match in all replicas, ending at `equalTo`. A corrupt replica is
   * compared up to its corruption.
   */
  readonly equalEntries: number;
  readonly equalTo: number;
  /** Null if the replicas agree. */
  readonly difference: LogDifference | null;
}

/** The location of one replica's log. */
interface Copy {
  readonly directory: string;
  readonly files: DurableFiles;
  /** Its newest entries may be in a journal that `files` does not show. */
  readonly mayBeInJournal: () => Promise<boolean>;
}

/**
 * Compares the replicas of every group in several data directories, record by record, up to the end of the
 * shortest. Read-only, and needs no lock. The log of a running node is read up to its end at that moment. On the
 * local file system, entries in the journal and in bundles are included. Throws DT_LOG_IO if a directory cannot
 * be listed, and DT_LOG_IDENTITY if the directories belong to different clusters.
 */
export async function verifyLogs(
  directories: readonly string[],
  fileSystem: FileSystem = nodeFileSystem,
  onProgress: OnSegment = () => {},
): Promise<LogVerification[]> {
  await requireOneCluster(fileSystem, directories);
  const copies = new Map<number, Copy[]>();
  for (const directory of directories) {
    const names = await namesIn(fileSystem, directory);
    const files = await durableFiles(fileSystem, directory);
    // A running node may start its journal at any time.
    const mayBeInJournal = async (): Promise<boolean> =>
      !files.isRecovered &&
      (await namesIn(fileSystem, directory)).some((name) => JOURNAL_NAMES.includes(name));
    // A group's directory is named after its id.
    for (const groupId of names.filter((name) => /^\d+$/.test(name)).map(Number)) {
      const group = copies.get(groupId) ?? [];
      group.push({ directory: join(directory, String(groupId)), files, mayBeInJournal });
      copies.set(groupId, group);
    }
  }
  const all = [...copies.values()].flat().map(({ directory }) => directory);
  const counter = await SegmentCounter.over(fileSystem, all, onProgress);
  const verifications: LogVerification[] = [];
  for (const [groupId, group] of [...copies].sort(([a], [b]) => a - b)) {
    verifications.push(await verifyGroup(groupId, group, counter.add));
  }
  return verifications;
}

async function verifyGroup(
  groupId: number,
  copies: readonly Copy[],
  onSegment: () => void,
): Promise<LogVerification> {
  const cursors = copies.map(
    ({ files, directory }) => new RecordCursor(files.fileSystem, directory, onSegment),
  );
  const expected: ExpectedLog[] = [];
  for (const { files, directory } of copies) {
    expected.push(await ExpectedLog.of(files.fileSystem, directory));
  }
  let equalTo = 0;
  let equalEntries = 0;
  let difference: LogDifference | null = null;
  // A removed or corrupt replica drops out of the comparison, and the others continue.
  let compared = cursors.filter((_, at) => expected[at]?.isRemoved !== true);
  while (difference === null && compared.length > 0) {
    const isAligned = await stepAll(compared, equalTo + 1);
    const [first, ...others] = compared;
    if (compared.some((cursor) => cursor.damage !== null)) {
      compared = compared.filter((cursor) => cursor.damage === null);
    } else if (!isAligned || first === undefined) {
      break;
    } else if (others.every((other) => other.chain === first.chain)) {
      equalTo = first.index;
      equalEntries++;
    } else {
      difference = describe(compared, Math.max(...expected.map((each) => each.commitIndex)));
    }
  }
  for (const cursor of cursors) {
    await runToEnd(cursor);
  }
  const found: VerifiedCopy[] = [];
  for (const [i, { directory, firstIndex, index: lastIndex, damage }] of cursors.entries()) {
    const wanted = expected[i] as ExpectedLog;
    const { files, mayBeInJournal } = copies[i] as Copy;
    const error = damage ?? files.errorOf(groupId);
    const fault = error?.fault ?? (await wanted.missing(lastIndex, mayBeInJournal));
    const { commitIndex } = wanted;
    found.push({ directory, firstIndex, lastIndex, commitIndex, damage: fault });
  }
  return { groupId, copies: found, equalEntries, equalTo, difference };
}

/** Advances all cursors to `index`, or to the first later index that all have. Returns false if one has ended. */
async function stepAll(cursors: readonly RecordCursor[], index: number): Promise<boolean> {
  let goal = index;
  for (let i = 0; i < cursors.length; i++) {
    const cursor = cursors[i] as RecordCursor;
    while (cursor.index < goal) {
      if (!(await stepOne(cursor))) {
        return false;
      }
    }
    if (cursor.index > goal) {
      // This replica starts later, so advance the others to it.
      goal = cursor.index;
      i = -1;
    }
  }
  return true;
}

async function stepOne(cursor: RecordCursor): Promise<boolean> {
  return cursor.step() || ((await cursor.load()) && cursor.step());
}

async function runToEnd(cursor: RecordCursor): Promise<void> {
  do {
    while (cursor.step()) {
      // Only the end matters.
    }
  } while (await cursor.load());
  await cursor.close();
}

function describe(cursors: readonly RecordCursor[], commitIndex: number): LogDifference {
  const terms = new Set(cursors.map((cursor) => cursor.term));
  const index = cursors[0]?.index ?? 0;
  return {
    index,
    kind: terms.size === 1 ? "content" : "term",
    isCommitted: index <= commitIndex,
    records: cursors.map(({ directory, term, chain, payloadBytes }) => ({
      directory,
      term,
      chain,
      payloadBytes,
    })),
  };
}

/** Throws DT_LOG_IDENTITY if the directories differ in cluster id or history id. */
async function requireOneCluster(
  fileSystem: FileSystem,
  directories: readonly string[],
): Promise<void> {
  let first: { readonly directory: string; readonly name: string } | null = null;
  for (const directory of directories) {
    // A directory with a corrupt identity is still compared.
    const identity = await readIdentity(fileSystem, directory).catch(() => null);
    if (identity !== null) {
      const history = identity.historyId?.toString("hex");
      const cluster = `cluster ${JSON.stringify(identity.clusterId)}`;
      const name = history === undefined ? cluster : `${cluster}, history ${history}`;
      first ??= { directory, name };
      if (name !== first.name) {
        const expected = `${first.name} (as in ${first.directory})`;
        const file = join(directory, "identity");
        throw new LogError({ code: "DT_LOG_IDENTITY", file, expected, found: name });
      }
    }
  }
}

function namesIn(fileSystem: FileSystem, directory: string): Promise<string[]> {
  return fileSystem.list(directory).catch(failIo(directory, "list"));
}
