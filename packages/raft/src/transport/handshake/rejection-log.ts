import { RpcError } from "@dt/rpc";
import type { Logger } from "../../node/logger.ts";

const INTERVAL_MS = 3_600_000;
const MAX_REASONS = 256;

/** When a reason was last logged, and how often it has recurred since. */
interface Known {
  readonly loggedMs: number;
  suppressed: number;
}

/**
 * Rate-limits logging of rejected peers, which reconnect twice a second. Each reason is logged once an hour,
 * without a stack trace, because this node is not at fault. All other messages pass through.
 */
export class RejectionLog implements Logger {
  readonly #logger: Logger;
  readonly #nowMs: () => number;
  /** Keyed by reason. The oldest entry is evicted first. */
  readonly #known = new Map<string, Known>();

  constructor(logger: Logger, nowMs: () => number) {
    this.#logger = logger;
    this.#nowMs = nowMs;
  }

  debug(facts: object, message: string): void {
    this.#logger.debug(facts, message);
  }

  info(facts: object, message: string): void {
    this.#logger.info(facts, message);
  }

  warn(facts: object, message: string): void {
    const error = "err" in facts ? facts.err : null;
    if (error instanceof RpcError && isRejected(error)) {
      this.#logRejection(error);
    } else {
      this.#logger.warn(facts, message);
    }
  }

  error(facts: object, message: string): void {
    this.#logger.error(facts, message);
  }

  #logRejection({ code, message: reason }: RpcError): void {
    const nowMs = this.#nowMs();
    // The peer's port differs on every connection.
    const key = reason.replaceAll(/:\d+/g, "");
    const known = this.#known.get(key);
    if (known !== undefined && nowMs < known.loggedMs + INTERVAL_MS) {
      known.suppressed++;
      return;
    }
    this.#known.delete(key);
    this.#known.set(key, { loggedMs: nowMs, suppressed: 0 });
    if (this.#known.size > MAX_REASONS) {
      this.#known.delete(this.#known.keys().next().value ?? "");
    }
    this.#logger.warn({ code, reason, suppressed: known?.suppressed ?? 0 }, "peer rejected");
  }
}

function isRejected({ code }: RpcError): boolean {
  return code === "DT_RPC_REJECTED" || code === "DT_RPC_UNAUTHENTICATED";
}
