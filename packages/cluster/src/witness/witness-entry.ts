import { ByteWriter } from "@dt/codec";
import { DIRECTORY_KINDS, encodeDelete, EntryKind } from "@dt/kv";
import { NEW_WITNESS, type WitnessPlace, type WitnessRecord } from "@dt/raft";
import type { WitnessWord } from "../gen/witness.ts";

/** Where records are in the directory of the cluster: `witnesses/<group>/<incarnation>/<witness>`. */
export const WITNESSES = "witnesses";
/** Where the key is in what `encodeCas` writes. */
const CAS_KEY_AT = 3;

/** Of the numbers for administration: members of the cluster may send it, too. */
export const WITNESS_COMMANDS = { ask: 90 } as const;

export function witnessKey({ witness, ...group }: WitnessPlace): string {
  return `${witnessesOf(group)}/${witness}`;
}

/** In place of a record that says nothing any more: the witness gives no vote. */
export const NO_RECORD = Buffer.alloc(0);

export function isWitnessKey(key: string): boolean {
  return key.startsWith(`${WITNESSES}/`);
}

/**
 * An entry of the cluster's own group by which no witness that there is gives a vote any more. It belongs at the end of a log that may
 * lack what others had: by an older word of its witness, a group would elect a replica that lacks entries.
 */
export function forgetWitnesses(): { readonly bizType: number; readonly payload: Buffer } {
  const writer = new ByteWriter();
  encodeDelete(writer, { key: WITNESSES, isRecursive: true });
  return {
    bizType: DIRECTORY_KINDS + EntryKind.delete,
    payload: Buffer.from(writer.buf.subarray(0, writer.pos)),
  };
}

/** Whether an entry writes what a witness has said: then its log is that of a cluster's own group. */
export function isWitnessEntry(bizType: number, payload: Buffer): boolean {
  return (
    bizType === DIRECTORY_KINDS + EntryKind.cas &&
    isWitnessKey(payload.toString("latin1", CAS_KEY_AT))
  );
}

/** Where all records are that one life of a group ever had. */
export function witnessesOf({ groupId, incarnation }: Omit<WitnessPlace, "witness">): string {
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

/** As it stands in the directory. */
export function encodeRecord(record: WitnessRecord): string {
  return JSON.stringify(toWord(record));
}

/** Throws a SyntaxError for a value that nobody of this software has stored. */
export function decodeRecord(bytes: Buffer): WitnessRecord {
  return toRecord(JSON.parse(bytes.toString()) as WitnessWord);
}

/** A record may begin only with the word of a witness that has not voted. */
export function isNew({ term, leader, index }: WitnessRecord): boolean {
  return term === NEW_WITNESS.term && leader === null && index === NEW_WITNESS.index;
}
