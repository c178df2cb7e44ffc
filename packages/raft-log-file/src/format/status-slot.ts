import { crc32 } from "@dt/codec";
import { readUint64, writeUint64 } from "@dt/codec/internal";
import type { HardState, RemovedEnd } from "@dt/raft";
import { checkVersion, type LogIdentity, STORE_ID_BYTES } from "./log-identity.ts";

export const SLOT_BYTES = 4096;
const STATUS_FORMAT_VERSION = 1;

const MAGIC = Buffer.from("DTRFTSTA", "latin1");
const CRC_AT = 84;
/** Outside the crc but in the same sector. Versions without this field write zeros. */
const LIFE_AT = 88;
const LIFE_BYTES = 6;
/** For a removed group, the crc of [0, 94), with 1 in place of 0. Stray bytes therefore cannot set the flag. */
const REMOVED_AT = LIFE_AT + LIFE_BYTES;
/**
 * Earlier versions write zeros here too. These fields have their own crc, which covers all
 * preceding bytes and is never 0.
 */
const END_AT = REMOVED_AT + 4;
const INCARNATION_AT = END_AT + 16;
const LATER_CRC_AT = INCARNATION_AT + 8;
/** A flag that is encoded like the one at REMOVED_AT. */
const END_LOST_AT = LATER_CRC_AT + 4;
/** A crc of the count and the ids that follow it, or 0 if the voters are unknown. */
const VOTERS_AT = END_LOST_AT + 4;
const VOTER_IDS_AT = VOTERS_AT + 8;
/** So many ids fit in the first sector. */
const MAX_VOTERS = 93;

const FIRST_INCARNATION = 1;

/** The state that a log reads before its segments. */
export interface Status {
  readonly hardState: HardState;
  /** The index of the first entry that must exist. Earlier entries were compacted. */
  readonly headIndex: number;
  /**
   * The durable mark: all entries up to this index were acknowledged when the status was written, and
   * `markChain` is the chain there. A log that ends earlier has lost entries. 0 asserts nothing.
   */
  readonly markIndex: number;
  readonly markChain: number;
  /**
   * The journal id of the process that has the log open, or 0. That journal may hold flushes that the segments lack.
   */
  readonly journalLife: number;
  /** The group was removed. Only term and vote are valid, and all other files must be deleted. */
  readonly isRemoved: boolean;
  /** See `LogState.removedEnd`. Zeros if there is none. */
  readonly removedEnd: RemovedEnd;
  /** See `RaftLog.setIncarnation`. */
  readonly incarnation: number;
  /** Duplicates the `damaged` marker, so that the loss of that file does not make the log look complete. */
  readonly isEndLost: boolean;
  /** See `RaftLog.setInitialVoters`. Null if unknown. */
  readonly initialVoters: readonly number[] | null;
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
  initialVoters: null,
};

export interface StatusSlot {
  readonly identity: LogIdentity;
  /** Incremented with each change. */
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
  const voters = status.initialVoters;
  if (voters !== null && voters.length <= MAX_VOTERS) {
    into.writeUInt32BE(voters.length, at + VOTERS_AT + 4);
    voters.forEach((id, i) => into.writeUInt32BE(id, at + VOTER_IDS_AT + 4 * i));
    into.writeUInt32BE(votersCrc(into, at, voters.length), at + VOTERS_AT);
  }
}

function votersCrc(slot: Buffer, at: number, count: number): number {
  return crc32(slot, at + VOTERS_AT + 4, at + VOTER_IDS_AT + 4 * count) || 1;
}

function decodeVoters(slot: Buffer, at: number): number[] | null {
  const length = slot.readUInt32BE(at + VOTERS_AT + 4);
  return length <= MAX_VOTERS && slot.readUInt32BE(at + VOTERS_AT) === votersCrc(slot, at, length)
    ? Array.from({ length }, (_, i) => slot.readUInt32BE(at + VOTER_IDS_AT + 4 * i))
    : null;
}

/** The crc of a slot up to `offset`. Never 0. */
function crcBefore(slot: Buffer, at: number, offset: number): number {
  return crc32(slot, at, at + offset) || 1;
}

/** True if the fields added after the first release are intact, or if that release wrote the slot. */
function areLaterFieldsWhole(slot: Buffer, at: number): boolean {
  const crc = slot.readUInt32BE(at + LATER_CRC_AT);
  return crc === 0 || crc === crcBefore(slot, at, LATER_CRC_AT);
}

/** Returns null for a torn or corrupt slot. Throws DT_LOG_FORMAT. */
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
      initialVoters: decodeVoters(bytes, at),
    },
  };
}
