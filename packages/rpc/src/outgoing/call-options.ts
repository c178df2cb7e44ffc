import { is } from "@dt/codec/internal";
import { checker, checkSpelling } from "../util/option-check.ts";
import type { CallParent } from "./call-parent.ts";

/** Of one call of a method. */
export interface MethodCallOptions {
  /**
   * Milliseconds until the call fails with DT_RPC_TIMEOUT, for a stream until it ends; 0 for no
   * deadline. Default: that of `createClient`.
   */
  readonly timeoutMs?: number;
  /** Aborting it gives the call up: it fails with DT_RPC_CANCELLED, and the other side is told. */
  readonly signal?: AbortSignal;
  /**
   * The call in whose name this one is made: a method's context, or an IncomingRequest. The call has
   * at most the time that is left to it and carries its trace; with a context it also ends when that
   * is cancelled.
   */
  readonly parent?: CallParent;
  /**
   * Without a connection the call waits for one, within its time, instead of failing with DT_RPC_NOT_CONNECTED. For
   * clients and pools. Default: that of `createClient`.
   */
  readonly waitForConnection?: boolean;
}

/** Of a call that has none. */
export const NO_OPTIONS: MethodCallOptions = Object.freeze({});

const CALL_OPTIONS = ["timeoutMs", "signal", "parent", "waitForConnection"];

/** Throws DT_RPC_OPTIONS with everything that is wrong. Names of other things are allowed. */
export function checkCallOptions(options: MethodCallOptions, known: readonly string[] = []): void {
  if (options === NO_OPTIONS) {
    return;
  }
  const problems: string[] = [];
  if (is.object(options, "the options of the call", problems)) {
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
}
