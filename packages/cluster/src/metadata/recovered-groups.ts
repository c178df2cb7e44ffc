import { ByteWriter } from "@dt/codec";
import type { KvStateMachine } from "@dt/kv";
import { historyTerm } from "@dt/raft/internal";
import { DIRECTORY_KINDS, encodePut, EntryKind } from "@dt/kv/internal";
import { encodeGroupEntry, groupKey, GROUPS, type GroupEntry } from "./group-entry.ts";
import { decodeGroups, validGroups } from "./valid-groups.ts";
import { REPLICAS_WITH_WITNESS, wantedReplicasIn } from "./wanted-replicas.ts";
import { isWitnessEntry } from "./witness-entry.ts";

/** The offset of the key in the output of `encodeCas`. */
const CAS_KEY_AT = 3;

/** Whether a log entry stores a group or a witness record. Only the config group of a cluster has such entries. */
export function isMetadataEntry(bizType: number, payload: Buffer): boolean {
  const isGroup =
    bizType === DIRECTORY_KINDS + EntryKind.cas &&
    payload.toString("latin1", CAS_KEY_AT).startsWith(`${GROUPS}/`);
  return isGroup || isWitnessEntry(bizType, payload);
}

/** Every valid group entry of the cluster metadata, removed ones included, with its wanted replica count filled in. */
export function groupEntriesIn(directory: KvStateMachine["directory"]): Map<number, GroupEntry> {
  const groups = validGroups(decodeGroups(directory));
  const wanted = wantedReplicasIn(directory, groups);
  return new Map(
    groups.map(({ groupId, entry }) => [groupId, { ...entry, replicas: wanted.get(groupId) }]),
  );
}

/**
 * The entry of a group that continues on `members`. Its wanted replica count is kept, so that
 * replicas are added again later.
 */
export function recoveredEntry(entry: GroupEntry, members: readonly number[]): GroupEntry {
  const { founders: _initialMembers, witness, ...rest } = entry;
  const { replicas = entry.members.length } = entry;
  const keepsWitness = witness === undefined || members.length === REPLICAS_WITH_WITNESS;
  const third = keepsWitness ? { witness } : { retiredWitness: witness };
  return { ...rest, ...third, members: members.toSorted((a, b) => a - b), replicas };
}

/**
 * The entry of a group that has lost every replica and starts empty on one node. It does not name the lost incarnation as
 * `previous`, so a node that still has data of it does not delete that.
 */
export function restartedEntry(entry: GroupEntry, nodeId: number): GroupEntry {
  const incarnation = Math.max(Date.now(), entry.incarnation + 1);
  const firstTerm = historyTerm(entry.firstTerm ?? 0, Date.now());
  const start = { founders: [nodeId], incarnation, firstTerm, emptiedMs: Date.now() };
  return { ...recoveredEntry(entry, [nodeId]), ...start };
}

/** The log entry of the config group that stores a group entry. */
export function putGroupEntry(groupId: number, entry: GroupEntry): ReturnType<typeof putMetadata> {
  return putMetadata(groupKey(groupId), encodeGroupEntry(groupId, entry));
}

/** The log entry of the config group that stores a key of the cluster metadata. */
export function putMetadata(
  key: string,
  value: string,
): { readonly bizType: number; readonly payload: Buffer } {
  const writer = new ByteWriter();
  encodePut(writer, { key, value });
  const payload = Buffer.from(writer.buf.subarray(0, writer.pos));
  return { bizType: DIRECTORY_KINDS + EntryKind.put, payload };
}
