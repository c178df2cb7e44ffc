import { crc32, readUint64, writeUint64 } from "@dt/codec";
import type { HardState, RemovedEnd } from "@dt/raft";
import { checkVersion, type LogIdentity, STORE_ID_BYTES } from "./log-identity.ts";

export const SLOT_BYTES = 4096;
const STATUS_FORMAT_VERSION = 1;

const MAGIC = Buffer.from("DTRFTSTA", "latin1");
const CRC_AT = 84;
/** Behind what the crc covers, in the same sector: programs that do not know it write zeros there. */
const LIFE_AT = 88;
const LIFE_BYTES = 6;
/** Of a group whose data is removed, the crc of [0, 94), or 1 instead of 0: no other bytes are taken for it. */
const REMOVED_AT = LIFE_AT + LIFE_BYTES;
/** Zeros, too, from programs that do not know the rest. It has a crc of its own, of everything before that, which is never 0. */
const END_AT = REMOVED_AT + 4;
const INCARNATION_AT = END_AT + 16;
const LATER_CRC_AT = INCARNATION_AT + 8;
/** A flag that is encoded like the one at REMOVED_AT. */
const END_LOST_AT = LATER_CRC_AT + 4;

const FIRST_INCARNATION = 1;

/** What a log must know before it looks at its segments. */
export interface Status {
  readonly hardState: HardState;
  /** Index of the first entry that must be there; lower ones were dropped on purpose. */
  readonly headIndex: number;
  /**
   * Everything up to this index had been acknowledged when the status was written, and its chain is
   * `markChain`: a log that ends before has lost entries. 0 claims nothing.
   */
  readonly markIndex: number;
  readonly markChain: number;
  /** Of the process that has the log open: its journal may have flushes that the segments do not have; 0 for none. */
  readonly journalLife: number;
  /** Of the group only term and vote count: whatever else is there belongs to no log, and is to go. */
  readonly isRemoved: boolean;
  /** See `LogState.removedEnd`; zeros for none. */
  readonly removedEnd: RemovedEnd;
  /** Of the group, see `RaftLog.setIncarnation`. */
  readonly incarnation: number;
  /** Repeats the `damaged` mark, so that the loss of that file does not make the log look complete. */
  readonly isEndLost: boolean;
}

export const INITIAL_STATUS: Status = {
  hardState: { term: 0, vote: 0, commitIndex: 0 },
  headIndex: 1,
  markIndex: 0,
  markChain: 0,
  journalLife: 0,
  isRemoved: false,
  removedEnd: { index: 0, term: 0 },
  incarnation: FIRST_INCARNATION,
  isEndLost: false,
};

export interface StatusSlot {
  readonly identity: LogIdentity;
  /** Grows with each change of the status. */
  readonly sequence: number;
  readonly status: Status;
}

/** Writes a slot into `[at, at + SLOT_BYTES)`. Layout in docs/internals/log-format.md. */
export function encodeSlot(slot: StatusSlot, into: Buffer, at: number): void {
  const { identity, sequence, status } = slot;
  into.fill(0, at, at + SLOT_BYTES);
  MAGIC.copy(into, at);
  into.writeUInt32BE(STATUS_FORMAT_VERSION, at + 8);
  into.writeUInt32BE(identity.groupId, at + 12);
  identity.storeId.copy(into, at + 16);
  writeUint64(into, at + 32, sequence);
  writeUint64(into, at + 40, status.hardState.term);
  writeUint64(into, at + 48, status.hardState.vote);
  writeUint64(into, at + 56, status.hardState.commitIndex);
  writeUint64(into, at + 64, status.headIndex);
  writeUint64(into, at + 72, status.markIndex);
  into.writeUInt32BE(status.markChain, at + 80);
  into.writeUInt32BE(crc32(into, at, at + CRC_AT), at + CRC_AT);
  into.writeUIntBE(status.journalLife, at + LIFE_AT, LIFE_BYTES);
  into.writeUInt32BE(status.isRemoved ? crcBefore(into, at, REMOVED_AT) : 0, at + REMOVED_AT);
  if (status.removedEnd.term > 0 || status.incarnation > FIRST_INCARNATION) {
    writeUint64(into, at + END_AT, status.removedEnd.term);
    writeUint64(into, at + END_AT + 8, status.removedEnd.index);
    writeUint64(into, at + INCARNATION_AT, status.incarnation);
    into.writeUInt32BE(crcBefore(into, at, LATER_CRC_AT), at + LATER_CRC_AT);
  }
  into.writeUInt32BE(status.isEndLost ? crcBefore(into, at, END_LOST_AT) : 0, at + END_LOST_AT);
}

/** Of a slot up to `offset`; never 0. */
function crcBefore(slot: Buffer, at: number, offset: number): number {
  return crc32(slot, at, at + offset) || 1;
}

/** What the first release does not know is as it was written, or that release has written the slot. */
function areLaterFieldsWhole(slot: Buffer, at: number): boolean {
  const crc = slot.readUInt32BE(at + LATER_CRC_AT);
  return crc === 0 || crc === crcBefore(slot, at, LATER_CRC_AT);
}

/** Null for a slot that is not whole. Throws DT_LOG_FORMAT. */
export function decodeSlot(bytes: Buffer, at: number, file: string): StatusSlot | null {
  const isWhole =
    MAGIC.equals(bytes.subarray(at, at + MAGIC.length)) &&
    crc32(bytes, at, at + CRC_AT) === bytes.readUInt32BE(at + CRC_AT) &&
    areLaterFieldsWhole(bytes, at);
  if (!isWhole) {
    return null;
  }
  checkVersion(file, bytes.readUInt32BE(at + 8), STATUS_FORMAT_VERSION);
  return {
    identity: {
      groupId: bytes.readUInt32BE(at + 12),
      storeId: Buffer.from(bytes.subarray(at + 16, at + 16 + STORE_ID_BYTES)),
    },
    sequence: readUint64(bytes, at + 32),
    status: {
      hardState: {
        term: readUint64(bytes, at + 40),
        vote: readUint64(bytes, at + 48),
        commitIndex: readUint64(bytes, at + 56),
      },
      headIndex: readUint64(bytes, at + 64),
      markIndex: readUint64(bytes, at + 72),
      markChain: bytes.readUInt32BE(at + 80),
      journalLife: bytes.readUIntBE(at + LIFE_AT, LIFE_BYTES),
      isRemoved: bytes.readUInt32BE(at + REMOVED_AT) === crcBefore(bytes, at, REMOVED_AT),
      removedEnd: {
        term: readUint64(bytes, at + END_AT),
        index: readUint64(bytes, at + END_AT + 8),
      },
      incarnation: readUint64(bytes, at + INCARNATION_AT) || FIRST_INCARNATION,
      isEndLost: bytes.readUInt32BE(at + END_LOST_AT) === crcBefore(bytes, at, END_LOST_AT),
    },
  };
}
