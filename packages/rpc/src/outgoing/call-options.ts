import { ANY, FLAG, is, isRecord, type OptionRules, type Rules } from "@dt/codec/internal";
import { checker } from "../util/option-check.ts";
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
   * them on. A peer that does not support them fails the call with DT_RPC_NO_METADATA. Any other type of value fails it
   * with DT_RPC_OPTIONS. Default: none.
   */
  readonly metadata?: Metadata | undefined;
}

export const NO_OPTIONS: MethodCallOptions = Object.freeze({});

const CALL_RULES: OptionRules<MethodCallOptions> = {
  timeoutMs: is.nullable(is.number),
  signal: is.nullable(
    (signal, name, problems) =>
      is.object(signal, name, problems) &&
      is.boolean((signal as AbortSignal).aborted, "signal.aborted", problems),
  ),
  parent: is.nullable(
    (parent, name, problems) =>
      is.object(parent, name, problems) &&
      is.number((parent as CallParent).deadlineMs, "parent.deadlineMs", problems),
  ),
  waitForConnection: FLAG,
  metadata: ANY,
};
export const REQUEST_RULES: typeof CALL_RULES & Rules = { ...CALL_RULES, groupId: ANY };
const REMEDIES = { headers: "use metadata", groupId: "pass it to createClient" };

/** Throws DT_RPC_OPTIONS with every problem. */
export function checkCallOptions(
  options: MethodCallOptions,
  rules: typeof CALL_RULES = CALL_RULES,
): void {
  if (options === NO_OPTIONS) {
    return;
  }
  if (!isRecord(options)) {
    checker.check({ "call options": options }, { "call options": is.object });
  }
  const error = checker.errorIn<MethodCallOptions>(options, rules, REMEDIES);
  if (error !== null) {
    throw error;
  }
}
