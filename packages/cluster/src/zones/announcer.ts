import { ByteWriter } from "@dt/codec";
import { DIRECTORY_KINDS, encodePut, EntryKind } from "@dt/kv";
import { asServiceError, type Logger, type RaftGroup } from "@dt/raft";
import { NO_GROUP, nodeService } from "../admin/node-reports.ts";
import type { AnnouncedNode } from "../gen/groups.ts";
import type { NodeClient } from "../node/node-client.ts";
import { encodeNodeEntry, nodeKey, type NodeEntry, type Topology } from "./labels.ts";

const CHECK_MS = 500;
const RESPONSE_MS = 2000;

interface AnnouncerParts {
  readonly configGroup: RaftGroup;
  readonly client: NodeClient;
  readonly own: () => NodeEntry;
  readonly topology: () => Topology;
  readonly logger: Logger;
}

/**
 * Keeps this node's entry in the cluster metadata current, so that its labels are known while it is down. Only administrators
 * may write the metadata directly, so the node sends its entry to the leader. A node that never had labels sends nothing.
 */
export class Announcer {
  readonly #parts: AnnouncerParts;
  readonly #timer = setInterval(() => void this.announce(), CHECK_MS).unref();

  constructor(parts: AnnouncerParts) {
    this.#parts = parts;
  }

  /** Never rejects. The next check retries after a failure. */
  async announce(): Promise<void> {
    const { configGroup, client, own, logger } = this.#parts;
    const caller = { ...own(), nodeId: configGroup.nodeId };
    const leader = configGroup.leader();
    if (leader === null || !this.#needsStoring(caller)) {
      return;
    }
    try {
      const service = await nodeService(client.raft, leader, RESPONSE_MS);
      await service.report({ firstGroupId: NO_GROUP, caller });
    } catch (error) {
      logger.debug({ error }, "failed to store the node's labels");
    }
  }

  /** Stores a member's entry. Rejects unless this node leads the config group. */
  async store(node: AnnouncedNode): Promise<void> {
    if (!this.#needsStoring(node)) {
      return;
    }
    const writer = new ByteWriter();
    encodePut(writer, { key: nodeKey(node.nodeId), value: encodeNodeEntry(node) });
    await new Promise((succeed, reject) => {
      this.#parts.configGroup.propose(DIRECTORY_KINDS + EntryKind.put, writer.buf, 0, writer.pos, {
        succeed,
        fail: (error) => reject(asServiceError(error)),
      });
    });
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #needsStoring(node: AnnouncedNode): boolean {
    const { configGroup, topology } = this.#parts;
    return (
      encodeNodeEntry(node) !== encodeNodeEntry(topology().nodes.get(node.nodeId)) &&
      configGroup.configuration.members.some(({ nodeId }) => nodeId === node.nodeId) &&
      // Feature level 0 has no cluster metadata.
      configGroup.status().level > 0
    );
  }
}
