import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { KvClient, KvEntry, KvNode } from "@dt/kv";
import type { EtcdHost } from "../etcd-host.ts";
import { messageType, type Plain } from "../protocol/messages.ts";
import type { List } from "../protocol/sliced-response.ts";
import { fromLeaseId } from "./numbers.ts";
import { TxnBatcher } from "./txn-batcher.ts";

/** A nearly empty key range, for reading only the revision. */
const LITTLE = { from: "\0", to: "\0\0" } as const;
/** The longest that a serializable read waits for its replica. */
const CATCH_UP_MS = 1000;
/** Without a delay, a host that keeps returning a closed client would block the event loop. */
const RETRY_MS = 10;
const KEY_VALUE = messageType("KeyValue");

/** Adapts the store for the etcd services: keys are bytes, and responses have a header. */
export class EtcdStore {
  readonly host: EtcdHost;
  readonly txns: TxnBatcher = new TxnBatcher();
  readonly #clusterId: string;
  /** The newest revision seen in a response. An empty store has revision 1. */
  #revision = 1;
  /** The newest revision for which a serializable read has waited. */
  #awaitedRevision = 1;

  constructor(host: EtcdHost) {
    this.host = host;
    const hash = createHash("sha256").update(host.clusterId).digest();
    this.#clusterId = String(hash.readBigUInt64BE());
  }

  client(): Promise<KvClient> {
    return this.host.store();
  }

  /** Retries `read` if its client is closed, because the node replaces the client after a credential change. */
  async withClient<T>(signal: AbortSignal, read: (client: KvClient) => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await read(await this.client());
      } catch (error) {
        if (signal.aborted || !(await this.#mayRetry(error))) {
          throw error;
        }
        await sleep(RETRY_MS);
        if (signal.aborted) {
          throw error;
        }
      }
    }
  }

  async #mayRetry(error: unknown): Promise<boolean> {
    const { code, cause } = error as { code?: unknown; cause?: { code?: unknown } };
    if (code === "DT_RAFT_CLIENT_CLOSED") {
      return true;
    }
    // A call in flight fails with the error of its connection. The caller gets that error unless the next client works.
    const wasInFlight = [code, cause?.code].includes("DT_RPC_CLOSED");
    return wasInFlight && (await this.revision(true).catch(() => null)) !== null;
  }

  /** Builds a response header. The revision defaults to the newest one that this node has seen. */
  header(revision: number = this.#revision): Plain {
    this.#revision = Math.max(this.#revision, revision);
    return {
      cluster_id: this.#clusterId,
      member_id: this.host.nodeId,
      revision,
      raft_term: this.host.term(),
    };
  }

  /** Call before a serializable read. As in etcd, it then sees the writes that this node has acknowledged. */
  async catchUp(): Promise<void> {
    const minRevision = this.#revision;
    if (minRevision > this.#awaitedRevision) {
      const client = await this.client();
      // Without a quorum, the replica cannot catch up, and the read returns what it has.
      await client
        .count(LITTLE, { stale: true, minRevision, timeoutMs: CATCH_UP_MS })
        .catch(() => null);
      this.#awaitedRevision = Math.max(this.#awaitedRevision, minRevision);
    }
  }

  /** Reads the current revision, or with `stale` that of one replica. */
  async revision(stale: boolean = false): Promise<number> {
    const client = await this.client();
    const { revision } = await client.count(LITTLE, { stale, minRevision: 0 });
    this.#revision = Math.max(this.#revision, revision);
    return revision;
  }
}

/**
 * etcd keys are bytes and store keys are strings. Mapping each byte to one character preserves
 * their order. A non-ASCII byte counts as two bytes toward the key length limit.
 */
export function toText(key: Uint8Array): string {
  return (Buffer.isBuffer(key) ? key : Buffer.from(key)).toString("latin1");
}

export function toBytes(key: string): Buffer {
  return Buffer.from(key, "latin1");
}

/** Returns a message instance, which the encoder uses without converting it first. */
export function toKeyValue(key: string, node: KvNode, isKeyOnly: boolean = false): Plain {
  const message: object = KEY_VALUE.create();
  const fields = message as Record<string, unknown>;
  fields["key"] = toBytes(key);
  fields["create_revision"] = node.createRevision;
  fields["mod_revision"] = node.modRevision;
  fields["version"] = node.version;
  fields["value"] = node.kind === "value" && !isKeyOnly ? node.value : undefined;
  fields["lease"] = node.lease === undefined ? undefined : fromLeaseId(node.lease);
  return fields;
}

/** The estimated heap of an entry, without its key and value. */
const ENTRY_BYTES = 300;

/** Estimates the memory that a key and its node use. */
export function sizeOfNode(key: string, node: KvNode | null): number {
  return ENTRY_BYTES + key.length + (node?.kind === "value" ? node.value.length : 0);
}

export function sizeOfEntries(entries: readonly KvEntry[]): number {
  return entries.reduce((sum, { key, node }) => sum + sizeOfNode(key, node), 0);
}

/** Describes entries as a list of KeyValue messages. */
export function keyValues(
  field: string,
  items: readonly KvEntry[],
  isKeyOnly?: boolean,
): List<KvEntry> {
  return {
    field,
    items,
    sizeOf: ({ key, node }) => sizeOfNode(key, node),
    convert: ({ key, node }) => toKeyValue(key, node, isKeyOnly),
  };
}
