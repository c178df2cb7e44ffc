import { ByteWriter } from "@dt/codec";
import { type WitnessRecord, type WitnessKey, NEW_WITNESS } from "@dt/raft";
import { DIRECTORY_KINDS, encodeDelete, EntryKind } from "@dt/kv/internal";
import type { WitnessWord } from "../gen/witness.ts";

/** The parent key of the records in the cluster metadata: `witnesses/<group>/<incarnation>/<witness>`. */
export const WITNESSES = "witnesses";
/** The offset of the key in the output of `encodeCas`. */
const CAS_KEY_AT = 3;

export function witnessKey({ witness, ...group }: WitnessKey): string {
  return `${witnessesOf(group)}/${witness}`;
}

/** Replaces a record that is no longer valid. Its witness does not vote. */
export const NO_RECORD = Buffer.alloc(0);

export function isWitnessKey(key: string): boolean {
  return key.startsWith(`${WITNESSES}/`);
}

/**
 * An entry for the config group that invalidates all witness records. Append it to a log that may have lost entries: with
 * an outdated record, a group could elect a replica that lacks entries.
 */
export function forgetWitnesses(): { readonly bizType: number; readonly payload: Buffer } {
  const writer = new ByteWriter();
  encodeDelete(writer, { key: WITNESSES, isRecursive: true });
  return {
    bizType: DIRECTORY_KINDS + EntryKind.delete,
    payload: Buffer.from(writer.buf.subarray(0, writer.pos)),
  };
}

/** Whether an entry writes a witness record, which shows that its log is that of a config group. */
export function isWitnessEntry(bizType: number, payload: Buffer): boolean {
  return (
    bizType === DIRECTORY_KINDS + EntryKind.cas &&
    isWitnessKey(payload.toString("latin1", CAS_KEY_AT))
  );
}

/** The parent key of all records of one incarnation of a group. */
export function witnessesOf({ groupId, incarnation }: Omit<WitnessKey, "witness">): string {
  return `${WITNESSES}/${groupId}/${incarnation}`;
}

export function toWord({ term, leader, index }: WitnessRecord): WitnessWord {
  const hasAll = index === Infinity;
  const { storeId = "", starts = 0 } = leader ?? {};
  return { term, storeId, starts, index: hasAll ? 0 : index, hasAll };
}

export function toRecord(word: WitnessWord): WitnessRecord {
  const { term, storeId, starts, index, hasAll } = word;
  const leader = storeId === "" ? null : { storeId, starts };
  return { term, leader, index: hasAll ? Infinity : index };
}

/** The stored form of a record. */
export function encodeRecord(record: WitnessRecord): string {
  return JSON.stringify(toWord(record));
}

/** Throws a SyntaxError for a value that dt did not store. */
export function decodeRecord(bytes: Buffer): WitnessRecord {
  return toRecord(JSON.parse(bytes.toString()) as WitnessWord);
}

/** Whether this is the record of a witness that has not voted. Only such a record can be created. */
export function isNew({ term, leader, index }: WitnessRecord): boolean {
  return term === NEW_WITNESS.term && leader === null && index === NEW_WITNESS.index;
}
