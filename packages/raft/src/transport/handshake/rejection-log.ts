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
      this.#logRejection(error, facts);
    } else {
      this.#logger.warn(facts, message);
    }
  }

  error(facts: object, message: string): void {
    this.#logger.error(facts, message);
  }

  /** `repeats` is set on a line that counts earlier rejections. */
  #logRejection(
    { code, message: reason }: RpcError,
    { address, repeats = 1 }: { readonly address?: string; readonly repeats?: number },
  ): void {
    const nowMs = this.#nowMs();
    // The peer's port differs on every connection.
    const key = `${address} ${reason}`.replaceAll(/:\d+/g, "");
    const known = this.#known.get(key);
    if (known !== undefined && nowMs < known.loggedMs + INTERVAL_MS) {
      known.suppressed += repeats;
      return;
    }
    this.#known.delete(key);
    this.#known.set(key, { loggedMs: nowMs, suppressed: 0 });
    if (this.#known.size > MAX_REASONS) {
      this.#known.delete(this.#known.keys().next().value ?? "");
    }
    const suppressed = (known?.suppressed ?? 0) + repeats - 1;
    this.#logger.warn({ code, reason, ...(address && { address }), suppressed }, "peer rejected");
  }
}

function isRejected({ code }: RpcError): boolean {
  return code === "DT_RPC_REJECTED" || code === "DT_RPC_UNAUTHENTICATED";
}
