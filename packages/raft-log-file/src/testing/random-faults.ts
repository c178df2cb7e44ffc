import type { SimRandom } from "@dt/raft/testing";
import type { Fault, Operation } from "./disk-operation.ts";

/** The probability of each fault per operation, from 0 to 1. Omitted rates are 0. */
export interface FaultRates {
  /** EIO on a read. */
  readonly readError?: number;
  /** EIO on a write, after some bytes have reached the cache. */
  readonly writeError?: number;
  /** EIO on a sync, which drops the dirty pages. */
  readonly syncError?: number;
  /** ENOSPC on a write, an open, a rename or the creation of a directory. */
  readonly noSpace?: number;
  readonly shortRead?: number;
  readonly shortWrite?: number;
  /** A transient bit flip in data that is read. */
  readonly flippedRead?: number;
  /** A bit flip in data that is written. */
  readonly flippedWrite?: number;
  /** A write goes to another sector of the file. */
  readonly misdirectedWrite?: number;
  /** A write that reports success and does nothing. */
  readonly lostWrite?: number;
}

const SECTOR_BYTES = 512;
const GROWING: ReadonlySet<string> = new Set(["write", "open", "rename", "makeDirectory"]);

/** Returns random faults for `FaultyDisk.fault`. The same seed and operations produce the same faults. */
export function randomFaults(
  random: SimRandom,
  rates: FaultRates,
): (operation: Operation) => Fault | null {
  const hits = (rate: number | undefined): boolean => rate !== undefined && random.chance(rate);
  return (operation) => {
    const { kind, bytes, position } = operation;
    if (GROWING.has(kind) && hits(rates.noSpace)) {
      return { error: "ENOSPC", afterBytes: random.int(0, bytes) };
    }
    if (kind === "sync" && hits(rates.syncError)) {
      return { error: "EIO", forgets: true };
    }
    if (bytes === 0) {
      return null;
    }
    if (kind === "read") {
      if (hits(rates.readError)) {
        return { error: "EIO" };
      }
      if (hits(rates.shortRead)) {
        return { shortTo: random.int(1, bytes) };
      }
      return hits(rates.flippedRead) ? { flippedBit: random.int(0, bytes * 8 - 1) } : null;
    }
    if (kind !== "write") {
      return null;
    }
    if (hits(rates.writeError)) {
      return { error: "EIO", afterBytes: random.int(0, bytes) };
    }
    if (hits(rates.shortWrite)) {
      return { shortTo: random.int(1, bytes) };
    }
    if (hits(rates.flippedWrite)) {
      return { flippedBit: random.int(0, bytes * 8 - 1) };
    }
    if (hits(rates.misdirectedWrite)) {
      const sectors = Math.ceil((position + bytes) / SECTOR_BYTES);
      return { misdirectedTo: random.int(0, sectors) * SECTOR_BYTES };
    }
    return hits(rates.lostWrite) ? { isLost: true } : null;
  };
}

/** The range of sync latencies for `randomDelays`. */
export interface LatencyRange {
  readonly minMs: number;
  readonly maxMs: number;
  /** The probability, from 0 to 1, that a sync takes `stallMs` instead. */
  readonly stallRate?: number;
  readonly stallMs?: number;
}

/** Returns random delays for `DiskLatency.delayMs`. Other operations take a tenth as long as a sync. */
export function randomDelays(
  random: SimRandom,
  { minMs, maxMs, stallRate = 0, stallMs = 0 }: LatencyRange,
): (operation: Operation) => number {
  return ({ kind }) => {
    const isSync = kind === "sync" || kind === "syncDirectory";
    if (isSync && random.chance(stallRate)) {
      return stallMs;
    }
    return random.between(minMs, maxMs) * (isSync ? 1 : 0.1);
  };
}
