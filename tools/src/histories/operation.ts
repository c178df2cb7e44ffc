/** A client's request for one key. */
type Request =
  | { readonly op: "get" }
  | { readonly op: "put"; readonly value: string }
  | { readonly op: "delete" }
  /** Stores `value` if the key holds `expected`. Null means that the key does not exist. */
  | { readonly op: "cas"; readonly expected: string | null; readonly value: string };

/**
 * One client call. All operations of a history use the same clock and time unit.
 *
 * - `ok`: executed between `start` and `end`.
 * - `failed`: never executed.
 * - `unknown`: may be executed at any time after `start`, or never.
 */
export type Operation = Request & {
  readonly client: number | string;
  readonly key: string;
  readonly start: number;
  /** Ignored when the outcome is unknown. */
  readonly end: number;
  readonly outcome: "ok" | "failed" | "unknown";
  /** The result of a successful get. Null if the key did not exist. */
  readonly found?: string | null;
  /** Whether a successful cas stored its value. */
  readonly swapped?: boolean;
};
