import type { EntryCursor } from "@dt/raft";

/** A batch of one entry, as a state machine receives it. */
export function oneEntry(
  bizType: number,
  payload: Buffer,
  timestampMs: number,
  index = 1,
): EntryCursor {
  let left = 1;
  const fields = { bizType, buf: payload, start: 0, end: payload.length, index, timestampMs };
  return { ...fields, next: () => left-- > 0 } as unknown as EntryCursor;
}
