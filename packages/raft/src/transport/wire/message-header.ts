import { joinUint64 } from "@dt/codec";

/** The common header: from, to and term. */
export const HEADER_BYTES = 16;

/** The high half of 2^53-1. */
const MAX_SAFE_HIGH = 0x1f_ffff;

/** Masks out the term's first byte, which holds the length of the trailing fields. */
const TERM_HIGH = 0x00ff_ffff;

/** Reads the term of the message at `start`, without the length in its first byte. */
export function readTerm(view: DataView, start: number): number {
  return joinUint64(view.getUint32(start + 8) & TERM_HIGH, view.getUint32(start + 12));
}

export function hasSafeTerm(view: DataView, start: number): boolean {
  return (view.getUint32(start + 8) & TERM_HIGH) <= MAX_SAFE_HIGH;
}

export function hasSafeUint64(view: DataView, at: number): boolean {
  return view.getUint32(at) <= MAX_SAFE_HIGH;
}
