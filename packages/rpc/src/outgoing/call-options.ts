import { is, type OptionNames, warnOfUnknown } from "@dt/codec/internal";
import { checker, checkSpelling } from "../util/option-check.ts";
import type { CallParent } from "./call-parent.ts";
import type { Metadata } from "../wire/metadata.ts";

/** Options of one method call. */
export interface MethodCallOptions {
  /**
   * Milliseconds until the call fails with DT_RPC_TIMEOUT. For a stream, this limits the whole stream. 0
   * means no deadline. The peer receives the remaining time, and drops a request that has expired. Default:
   * the option of `createClient`.
   */
  readonly timeoutMs?: number;
  /** Aborting cancels the call. It fails with DT_RPC_CANCELLED, and the peer is notified. */
  readonly signal?: AbortSignal;
  /**
   * The method context or IncomingRequest on whose behalf this call is made. The call inherits its
   * remaining time and trace context. It is also cancelled together with a method context.
   */
  readonly parent?: CallParent;
  /**
   * Wait for a connection, within the timeout, instead of failing with DT_RPC_NOT_CONNECTED.
   * Applies to clients and pools. Default: the option of `createClient`.
   */
  readonly waitForConnection?: boolean;
  /**
   * Strings for the handler and the server's interceptors, of up to 8 KiB as JSON. They are not logged, and a `parent` does not pass
   * them on. A peer that does not support them fails the call with DT_RPC_NO_METADATA. With any other type of value, the call has no
   * metadata, and causes a warning. Default: none.
   */
  readonly metadata?: Metadata | undefined;
}

export const NO_OPTIONS: MethodCallOptions = Object.freeze({});

const CALL_OPTIONS = ["timeoutMs", "signal", "parent", "waitForConnection"];

const CALL_NAMES: OptionNames<MethodCallOptions> = {
  timeoutMs: true,
  signal: true,
  parent: true,
  waitForConnection: true,
  metadata: true,
};
const REQUEST_NAMES = { ...CALL_NAMES, groupId: true };
const REMEDIES = { headers: "use metadata", groupId: "pass it to createClient" };

/** Throws DT_RPC_OPTIONS with every problem. An unrelated property causes only a warning. */
export function checkCallOptions(options: MethodCallOptions, known: readonly string[] = []): void {
  if (options === NO_OPTIONS) {
    return;
  }
  const problems: string[] = [];
  if (is.object(options, "call options", problems)) {
    checkSpelling(options, [...CALL_OPTIONS, ...known], problems);
    const { timeoutMs, signal, parent } = options;
    is.number(timeoutMs ?? 0, "timeoutMs", problems);
    is.boolean(options.waitForConnection ?? false, "waitForConnection", problems);
    if ((signal ?? null) !== null && is.object(signal, "signal", problems)) {
      is.boolean(signal?.aborted, "signal.aborted", problems);
    }
    if ((parent ?? null) !== null && is.object(parent, "parent", problems)) {
      is.number(parent?.deadlineMs, "parent.deadlineMs", problems);
    }
  }
  checker.reject(problems);
  warnOfUnknown("a call", options, known.length > 0 ? REQUEST_NAMES : CALL_NAMES, REMEDIES);
}
