// Hot path: per write. Bench: dt bench load etcd.
import { KvError, type KvClient, type Txn, type TxnResult } from "@dt/kv";

const MAX_TXNS = 128;
/** The longest wait for a batch in flight, which may be slow because of a distant leader or a failover. */
const MAX_WAIT_MS = 10;
/** A larger transaction is a batch of its own. */
const MAX_BYTES = 256 << 10;
/** The estimated size of a comparison or operation, without its keys and value. */
const PART_BYTES = 256;
/** These reject a request before it writes, for a size that may be due to its other transactions. */
const TOO_LARGE = new Set<unknown>([
  "DT_RAFT_ENTRY_TOO_LARGE",
  "DT_RPC_TOO_LARGE",
  "DT_RAFT_NO_SPACE",
]);

interface Pending {
  readonly txn: Txn;
  resolve(result: TxnResult | Promise<TxnResult>): void;
  reject(error: unknown): void;
}

/**
 * Sends the transactions of one event loop turn in one request and log entry. Each has its own revision and outcome.
 * While a batch of several is in flight, the node is busy, so further transactions gather until a batch completes.
 */
export class TxnBatcher {
  #client: KvClient | null = null;
  #pending: Pending[] = [];
  #bytes = 0;
  #inFlight = 0;
  #timer: NodeJS.Timeout | undefined;

  run(client: KvClient, txn: Txn): Promise<TxnResult> {
    const bytes = sizeOf(txn);
    if (
      client !== this.#client ||
      this.#pending.length === MAX_TXNS ||
      this.#bytes + bytes > MAX_BYTES
    ) {
      this.#flush();
    }
    this.#client = client;
    this.#bytes += bytes;
    return new Promise((resolve, reject) => {
      if (this.#pending.push({ txn, resolve, reject }) === 1) {
        this.#flushSoon();
      }
    });
  }

  #flushSoon(): void {
    if (this.#inFlight === 0) {
      setImmediate(this.#flush);
    } else {
      this.#timer = setTimeout(this.#flush, MAX_WAIT_MS);
    }
  }

  readonly #onSent = (): void => {
    this.#inFlight--;
    this.#flush();
  };

  readonly #flush = (): void => {
    clearTimeout(this.#timer);
    if (this.#client !== null && this.#pending.length > 0) {
      this.#inFlight++;
      void send(this.#client, this.#pending).then(this.#onSent);
      this.#pending = [];
      this.#bytes = 0;
    }
  };
}

/** A batch shares its limits and its validation, so a rejected transaction is retried alone. It has written nothing. */
async function send(client: KvClient, batch: readonly Pending[]): Promise<void> {
  const runAlone = (each: Pending): void => each.resolve(client.txn(each.txn));
  if (batch.length === 1) {
    batch.forEach(runAlone);
    return;
  }
  try {
    const results = await client.batch(batch.map(({ txn }) => txn));
    if (results.length !== batch.length) {
      throw new KvError({ code: "DT_KV_BAD_REPLY" });
    }
    batch.forEach((each, at) => {
      const result = results[at];
      return result?.isOk === true ? each.resolve(result) : runAlone(each);
    });
  } catch (error) {
    const { code, mayHaveExecuted } = error as { code?: unknown; mayHaveExecuted?: boolean };
    const isRejected =
      mayHaveExecuted === false && (error instanceof KvError || TOO_LARGE.has(code));
    batch.forEach((each) => (isRejected ? runAlone(each) : each.reject(error)));
  }
}

function sizeOf({ compare = [], success = [], failure = [] }: Txn): number {
  let bytes = 0;
  for (const part of [...compare, ...success, ...failure]) {
    bytes += PART_BYTES + ("value" in part ? (part.value?.length ?? 0) : 0);
    bytes +=
      "op" in part && part.op === "txn"
        ? sizeOf(part)
        : keyBytes("range" in part ? part.range : part);
  }
  return bytes;
}

/** A character of an etcd key takes up to two bytes. */
function keyBytes(target: object): number {
  const { key = "", from = "", to = "" }: { key?: string; from?: string; to?: string } = target;
  return 2 * (key.length + from.length + to.length);
}
