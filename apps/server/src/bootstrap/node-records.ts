import { CONFIG_GROUP_ID } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { listEntries } from "@dt/kv/internal";
import type { RaftClient } from "@dt/raft";
import * as z from "zod";

/** Allocated ids are stored in the cluster metadata as `nodes/<id>`. */
const NODES = "nodes";

const RECORD = z.object({
  host: z.string(),
  port: z.int(),
  /** Nodes that had this address before, and that this node replaces. */
  replaces: z.array(z.int()),
  /** What an unfinished join must get next. After its vote, an operator may make the node an observer. */
  next: z.enum(["vote", "replicas"]).optional(),
});

export type NodeRecord = Readonly<z.output<typeof RECORD>>;

/** The node ids that the cluster has allocated. No id is allocated twice. */
export class NodeRecords {
  readonly #tree: KvClient;

  constructor(raft: RaftClient) {
    this.#tree = new KvClient(raft, { groupId: CONFIG_GROUP_ID, tree: "directory" });
  }

  async all(): Promise<ReadonlyMap<number, NodeRecord>> {
    const records = new Map<number, NodeRecord>();
    const entries = listEntries((startAfter) => this.#tree.list(NODES, { startAfter }));
    for await (const { key, node } of entries) {
      if (node.kind === "value") {
        const id = Number(key.slice(NODES.length + 1));
        records.set(id, RECORD.parse(JSON.parse(node.value.toString())));
      }
    }
    return records;
  }

  async update(nodeId: number, record: NodeRecord): Promise<void> {
    await this.#tree.put(`${NODES}/${nodeId}`, JSON.stringify(record));
  }

  /** Returns false if the id was allocated concurrently. */
  async give(nodeId: number, record: NodeRecord): Promise<boolean> {
    const { isSwapped } = await this.#tree.cas(
      `${NODES}/${nodeId}`,
      { revision: 0 },
      JSON.stringify(record),
    );
    return isSwapped;
  }
}
