/** The status of a response. The numbers are part of the wire format and never change. */
export const Status = {
  ok: 0,
  invalid: 1,
  unauthenticated: 2,
  denied: 3,
  notSupported: 4,
  notReady: 5,
  stopping: 6,
  flowControl: 7,
  timeout: 8,
  notLeader: 9,
  groupNotFound: 10,
  groupStopped: 11,
  tooLarge: 12,
  internal: 13,
} as const;

/** One of the values of `Status`. */
export type Status = (typeof Status)[keyof typeof Status];

const NAMES: readonly string[] = Object.keys(Status);
const VALUES: readonly Status[] = Object.values(Status);

/** Converts a wire value. An unknown one, from a later version, becomes internal, which is the most cautious status. */
export function statusFromWire(value: number): Status {
  return VALUES[value] ?? Status.internal;
}

/** The status for an error response. Any value that is not an error status becomes internal. */
export function errorStatus(value: unknown): Exclude<Status, 0> {
  return value !== Status.ok && VALUES.includes(value as Status)
    ? (value as Exclude<Status, 0>)
    : Status.internal;
}

/** The name of a status, such as "notLeader". */
export function statusName(status: Status): string {
  return NAMES[status] ?? String(status);
}

/** The detail of a `stopping` response to a request that reached no handler. */
export const UNHANDLED: Buffer = Buffer.from("unhandled");
