import { RpcError, type RpcClient } from "@dt/rpc";
import { TlsStallError } from "@dt/rpc/internal";
import { pingWith } from "./mtu-probe.ts";

/** The wait after a connect, and after a failure. */
const SOON_MS = 5000;
const EVERY_MS = 180_000;
/** One timeout may come from a busy node. */
const MIN_FAILURES = 2;

export interface MtuCheckParts {
  /** The link's own client. Checks run while it is connected. */
  readonly link: RpcClient;
  /** Returns a new client for the same node. */
  readonly dial: () => RpcClient;
  /** Small packets arrive, but full-size ones have repeatedly timed out. */
  readonly onWrongMtu: (error: unknown) => void;
  /** The check has failed for another reason, and proves nothing. */
  readonly onInconclusive: (error: unknown) => void;
}

/**
 * Finds a link that drops full-size packets before a large write does. It only reports that. A lost ping blocks its connection, so
 * each check has its own, and a cluster with small messages keeps working.
 */
export class MtuCheck {
  readonly #parts: MtuCheckParts;
  #failures = 0;
  #timer: NodeJS.Timeout | undefined;
  /** The client of the running check. */
  #client: RpcClient | null = null;
  #isClosed = false;

  constructor(parts: MtuCheckParts) {
    this.#parts = parts;
    parts.link.onConnect(() => this.#schedule(SOON_MS));
  }

  get isWrong(): boolean {
    return this.#failures >= MIN_FAILURES && this.#parts.link.isConnected;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#client?.close({ drainMs: 0 });
  }

  #schedule(ms: number): void {
    clearTimeout(this.#timer);
    if (!this.#isClosed) {
      this.#timer = setTimeout(() => void this.#check(), ms).unref();
    }
  }

  /** Never rejects. */
  async #check(): Promise<void> {
    const { link, dial, onWrongMtu, onInconclusive } = this.#parts;
    if (!link.isConnected || this.#client !== null) {
      return;
    }
    let nextMs = EVERY_MS;
    try {
      const client = (this.#client = dial());
      await client.awaitConnection();
      if (client.connection !== null) {
        await pingWith(client.connection, Infinity);
        this.#failures = 0;
      }
    } catch (error) {
      if (isStall(error)) {
        nextMs = SOON_MS;
        if (++this.#failures >= MIN_FAILURES) {
          onWrongMtu(error);
        }
      } else {
        onInconclusive(error);
      }
    }
    await this.#client?.close({ drainMs: 0 });
    this.#client = null;
    this.#schedule(nextMs);
  }
}

/** With TLS, the handshake already needs full-size packets. */
function isStall(error: unknown): boolean {
  return (
    error instanceof RpcError &&
    (error.code === "DT_RPC_TIMEOUT" || error.cause instanceof TlsStallError)
  );
}
