import { is } from "@dt/codec/internal";
import { LOGGER } from "../util/check-deps.ts";
import { checker, optionsOf } from "../util/option-check.ts";
import { Status, statusName } from "../wire/status.ts";
import type { Logger } from "../logging/logger.ts";
import type { CallContext } from "./call-context.ts";
import type { Interceptor } from "./interceptor.ts";
import type { RequestContext } from "../api.ts";

/** Options of `logging`. */
export interface LoggingOptions {
  /** Requests and calls that take at least this many milliseconds are logged as warnings. Default: 1000. */
  readonly slowMs?: number;
}

const SLOW_MS = 1000;

/**
 * An interceptor that logs one line for each completed request and call. Slow ones and internal
 * errors are warnings, and all others are logged at the debug level.
 */
export function logging(logger: Logger, options: LoggingOptions = {}): Interceptor {
  const known = optionsOf({ slowMs: is.nullable(is.number) });
  checker.check({ logger, options }, { logger: LOGGER, options: known });
  const slowMs = options.slowMs ?? SLOW_MS;
  const log: Partial<Logger> = logger;
  return {
    onReply(context) {
      const elapsedMs = performance.now() - context.startedMs;
      const isBad = elapsedMs >= slowMs || context.status === Status.internal;
      const facts = requestFacts(context, elapsedMs);
      // Returned so that the interceptor chain handles the rejection of an async logger.
      return isBad
        ? log.warn?.(facts, "request completed")
        : log.debug?.(facts, "request completed");
    },
    onOutcome(context) {
      const elapsedMs = performance.now() - context.startedMs;
      const isBad = elapsedMs >= slowMs || context.error?.status === Status.internal;
      const facts = callFacts(context, elapsedMs);
      return isBad ? log.warn?.(facts, "call completed") : log.debug?.(facts, "call completed");
    },
  };
}

function requestFacts(context: RequestContext, elapsedMs: number): object {
  const { request, status, code, isSent } = context;
  return {
    peer: request.connection.peer.address,
    command: request.command,
    method: context.commandName,
    groupId: request.groupId,
    traceparent: request.traceparent,
    status: statusName(status),
    code,
    isSent,
    elapsedMs,
  };
}

function callFacts(context: CallContext, elapsedMs: number): object {
  const { error } = context;
  return {
    peer: context.connection.peer.address,
    command: context.command,
    method: context.commandName,
    groupId: context.groupId,
    traceparent: context.traceparent,
    outcome: error === null ? "ok" : error.code,
    code: error === null ? null : error.remoteCode,
    elapsedMs,
  };
}
