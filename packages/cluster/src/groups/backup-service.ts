import { setTimeout as sleep } from "node:timers/promises";
import { errorCodeOf } from "@dt/codec/internal";
import {
  RaftError,
  type EntryBatch,
  type RaftGroup,
  type SnapshotMeta,
  type SnapshotReader,
  type StateMachine,
} from "@dt/raft";
import { isSnapshotNotFound, sliceBatch, LOG_START_ID } from "@dt/raft/internal";
import type { FileSnapshotStore, Identity } from "@dt/raft-log-file";
import { addService, ServiceError, Status, type CommandTable } from "@dt/rpc";
import { BACKUP_COMMANDS } from "../commands.ts";
import {
  BackupDefinition,
  type BackupPart,
  type MessageCounts,
  type SaveRequest,
} from "../gen/backup.ts";

/** A read of entries that no retry can bring back fails with one of these. */
const LOST_CODES = new Set<unknown>(["DT_LOG_CORRUPT", "DT_LOG_COMPACTED", "DT_RAFT_COMPACTED"]);

/** The bytes read from the log or from a snapshot at a time. */
const READ_BYTES = 1 << 20;
/** Well below the maximum message size of a stream. */
const PART_BYTES = 128 << 10;
/** The interval of keepalive messages while the snapshot is being taken. */
const KEEPALIVE_MS = 1000;
const NOTHING: Buffer = Buffer.alloc(0);
const KEEPALIVE: BackupPart = { head: undefined, entries: undefined, content: NOTHING };

/** Stands for the state before the first entry. */
export const NO_SNAPSHOT: SnapshotMeta = {
  id: "",
  index: 0,
  term: 0,
  chain: 0,
  timestampMs: 0,
  membership: Buffer.alloc(0),
  membershipIndex: 0,
  byteLength: 0,
};

/** The log and the snapshots of one replica. */
interface BackupSource {
  readonly group: {
    batches(
      firstIndex: number,
      maxBytes: number,
    ): Promise<{ readonly batches: readonly EntryBatch[] }>;
    readonly stateMachine: Pick<StateMachine, "firstRetainedIndex"> & {
      /** Stops `firstRetainedIndex` from advancing until the result is called. */
      holdLog?(): () => void;
      backupCounts?(): MessageCounts;
    };
  };
  /** Must be open. */
  readonly snapshots: Pick<FileSnapshotStore, "finished" | "read">;
  readonly identity: () => Identity;
}

export interface BackupParts extends BackupSource {
  readonly group: BackupSource["group"] & Pick<RaftGroup, "read" | "status" | "takeSnapshot">;
}

/** Adds the command with which administrators back up a running group. */
export function addBackupService(table: CommandTable, parts: BackupParts): void {
  const save = (request: SaveRequest): AsyncGenerator<BackupPart> => send(parts, request);
  addService(table, BackupDefinition, { save }, { commands: BACKUP_COMMANDS });
}

async function* send(parts: BackupParts, { withLog }: SaveRequest): AsyncGenerator<BackupPart> {
  // Read this before the snapshot is taken. A later value could exclude entries that the snapshot refers to.
  const first = parts.group.stateMachine.firstRetainedIndex?.() ?? Infinity;
  const release = withLog ? parts.group.stateMachine.holdLog?.() : undefined;
  const opening = open(parts);
  // Awaited below. This avoids an unhandled rejection if the caller cancels first.
  opening.catch(() => {});
  let reader: SnapshotReader | null = null;
  try {
    for (;;) {
      reader = await Promise.race([opening, sleep(KEEPALIVE_MS, null, { ref: false })]);
      if (reader !== null) {
        break;
      }
      yield KEEPALIVE;
    }
    const leftOut = withLog ? undefined : parts.group.stateMachine.backupCounts?.();
    for await (const part of backupParts(parts, reader, withLog, first)) {
      yield part.head && leftOut ? { ...part, head: { ...part.head, leftOut } } : part;
    }
  } catch (error) {
    if (errorCodeOf(error) !== "DT_RAFT_NO_SNAPSHOTS") {
      throw explained(error);
    }
    yield* wholeLog(parts, error);
  } finally {
    release?.();
    void opening.then(
      (opened) => opened.close(),
      () => {},
    );
  }
}

/** The backup of a group without snapshots. The restored group applies the entries again. */
async function* wholeLog(
  { group, identity }: BackupParts,
  noSnapshots: unknown,
): AsyncGenerator<BackupPart> {
  const { appliedIndex } = group.status();
  const empty = { meta: NO_SNAPSHOT, read: () => Promise.resolve(NOTHING) };
  try {
    yield* contentOf(empty, appliedIndex, identity());
    yield* entriesOf(group, 1, appliedIndex);
  } catch (error) {
    // A store lets a group compact its log without a snapshot.
    throw explained(errorCodeOf(error) === "DT_RAFT_COMPACTED" ? noSnapshots : error);
  }
}

/** The backup of a replica as of the snapshot of `reader`. `withLog` adds the log of a group that keeps its data there. */
export async function* backupParts(
  source: BackupSource,
  reader: Pick<SnapshotReader, "meta" | "read">,
  withLog: boolean,
  firstRetained: number,
): AsyncGenerator<BackupPart> {
  if (withLog) {
    yield* logBefore(source, firstRetained, reader.meta.index);
  }
  yield* contentOf(reader, reader.meta.index, source.identity());
}

/**
 * Yields the log of a group that keeps its data there: the snapshot that the log starts at (unless the log starts
 * at index 1), the entries, and the snapshots in between. Later compaction needs those snapshots. If the log is not readable from
 * any snapshot before `first`, a head without content marks its start.
 */
async function* logBefore(
  parts: BackupSource,
  first: number,
  endIndex: number,
): AsyncGenerator<BackupPart> {
  const { group, identity, snapshots } = parts;
  if (first > endIndex) {
    return;
  }
  const earlier = snapshots.finished.filter(({ index }) => index < endIndex);
  const start = earlier.find(({ index }) => index < first) ?? null;
  let next = 1;
  try {
    for await (const _ of entriesOf(group, (start?.index ?? 0) + 1, first - 1)) {
      yield KEEPALIVE;
    }
  } catch (error) {
    if (!LOST_CODES.has(errorCodeOf(error))) {
      throw error;
    }
    // Those entries are not retained, and the previous one may be lost. All restored replicas give it the term of the first one.
    const [{ term, prevChain: chain }] = (await group.batches(first, 1)).batches as [EntryBatch];
    const meta = { ...NO_SNAPSHOT, id: LOG_START_ID, index: first - 1, term, chain };
    yield* contentOf({ meta, read: () => Promise.resolve(NOTHING) }, endIndex, identity());
    next = first;
  }
  for (const { id, index } of earlier.toReversed()) {
    if (index < Math.max(next, start?.index ?? 0)) {
      continue;
    }
    const reader = await snapshots.read(id).catch((error: unknown) => {
      if (index === start?.index || !isSnapshotNotFound(error)) {
        throw error;
      }
      return null; // The snapshot was deleted in the meantime.
    });
    try {
      if (index !== start?.index) {
        yield* entriesOf(group, next, index);
      }
      next = index + 1;
      if (reader !== null) {
        yield* contentOf(reader, endIndex, identity());
      }
    } finally {
      await reader?.close();
    }
  }
  yield* entriesOf(group, next, endIndex);
}

export async function* entriesOf(
  group: BackupSource["group"],
  firstIndex: number,
  endIndex: number,
): AsyncGenerator<BackupPart> {
  for (let next = firstIndex; next <= endIndex;) {
    const read = await group.batches(next, READ_BYTES);
    const batches = read.batches
      .filter((batch) => batch.firstIndex <= endIndex)
      .map((batch) => sliceBatch(batch, batch.firstIndex, Math.min(batch.lastIndex, endIndex)));
    const byteLength = batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
    const lastIndex = batches.at(-1)?.lastIndex ?? next - 1;
    const entries = { firstIndex: next, lastIndex, byteLength, endIndex };
    yield { head: undefined, entries, content: NOTHING };
    for (const { bytes } of batches) {
      yield* split(bytes);
    }
    next = lastIndex + 1;
  }
}

async function* contentOf(
  reader: Pick<SnapshotReader, "meta" | "read">,
  endIndex: number,
  { clusterId, historyId, nodeId }: Identity,
): AsyncGenerator<BackupPart> {
  const { meta } = reader;
  const history = historyId?.toString("hex") ?? "";
  const head = { ...meta, endIndex, clusterId, nodeId, historyId: history };
  yield { head, entries: undefined, content: NOTHING };
  for (let at = 0; at < meta.byteLength; at += READ_BYTES) {
    yield* split(await reader.read(at, READ_BYTES));
  }
}

function* split(bytes: Buffer): Generator<BackupPart> {
  for (let at = 0; at < bytes.length; at += PART_BYTES) {
    yield { head: undefined, entries: undefined, content: bytes.subarray(at, at + PART_BYTES) };
  }
}

/** Opens a snapshot that includes every write acknowledged before the call. Works on any replica. */
async function open({ group, snapshots }: BackupParts): Promise<SnapshotReader> {
  await new Promise<void>((ready, fail) => group.read({ ready, fail }, true));
  const { id } = await group.takeSnapshot();
  return snapshots.read(id);
}

/** Converts a raft error to a service error. A group without snapshots gets a status that is not retried. */
function explained(error: unknown): unknown {
  if (!(error instanceof RaftError)) {
    return error;
  }
  const { code } = error;
  const lasting = code === "DT_RAFT_NO_SNAPSHOTS" ? Status.notSupported : Status.notReady;
  const status = code === "DT_RAFT_NOT_LEADER" ? Status.notLeader : lasting;
  return new ServiceError(status, code, error.message, { cause: error });
}
