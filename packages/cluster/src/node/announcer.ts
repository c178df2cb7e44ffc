import { ByteWriter } from "@dt/codec";
import type { KvStateMachine } from "@dt/kv";
import { valueAt, DIRECTORY_KINDS, encodePut, EntryKind } from "@dt/kv/internal";
import { asServiceError, type Logger, type Member, type RaftGroup } from "@dt/raft";
import type { NodeClient } from "../config-group/node-client.ts";
import type { AnnouncedNode } from "../gen/groups.ts";
import {
  advertisedKey,
  decodeAdvertised,
  encodeAdvertised,
  type Advertised,
} from "../metadata/advertised.ts";
import { encodeNodeEntry, nodeKey, type NodeEntry, type Topology } from "../metadata/labels.ts";
import { NO_GROUP, nodeService } from "../status/node-reports.ts";

const CHECK_MS = 500;
const RESPONSE_MS = 2000;

interface AnnouncerParts {
  readonly configGroup: RaftGroup;
  readonly client: NodeClient;
  readonly own: () => NodeEntry;
  readonly advertised: Advertised;
  readonly stateMachine: KvStateMachine;
  readonly topology: () => Topology;
  readonly logger: Logger;
}

/**
 * Keeps this node's labels and advertised addresses in the cluster metadata, so that they are known while it is down. Only
 * administrators may write the metadata directly, so the node sends them to the leader. A node that never had any sends nothing.
 */
export class Announcer {
  readonly #parts: AnnouncerParts;
  readonly #timer = setInterval(() => void this.announce(), CHECK_MS).unref();
  #term = 0;
  #isListening = false;

  constructor(parts: AnnouncerParts) {
    this.#parts = parts;
  }

  onListening(): void {
    this.#isListening = true;
  }

  /** Announces with a leader's first entries. If the node waited for the next check, it could fail before the others know it. */
  onApplied(): void {
    if (this.#isListening && this.#term !== this.#parts.configGroup.term) {
      void this.announce();
    }
  }

  /** Never rejects. The next check retries after a failure. */
  async announce(): Promise<void> {
    const { configGroup, client, own, logger } = this.#parts;
    const { nodeId, term } = configGroup;
    const leader = configGroup.leader();
    const member = this.#member(nodeId);
    if (leader === null || member === undefined) {
      return;
    }
    const advertised = encodeAdvertised(member, this.#parts.advertised);
    this.#term = term;
    const caller = { ...own(), nodeId, advertised };
    if (this.#changes(caller).length === 0) {
      return;
    }
    try {
      const service = await nodeService(client.raft, leader, RESPONSE_MS);
      await service.report({ firstGroupId: NO_GROUP, caller });
    } catch (error) {
      logger.debug({ error }, "failed to store the node's labels");
    }
  }

  /** Stores a member's announcement. Rejects unless this node leads the config group. */
  async store(node: AnnouncedNode): Promise<void> {
    for (const change of this.#changes(node)) {
      const writer = new ByteWriter();
      encodePut(writer, change);
      const kind = DIRECTORY_KINDS + EntryKind.put;
      await new Promise((succeed, reject) => {
        this.#parts.configGroup.propose(kind, writer.buf, 0, writer.pos, {
          succeed,
          fail: (error) => reject(asServiceError(error)),
        });
      });
    }
  }

  advertisedBy(member: Member): Advertised | null {
    return decodeAdvertised(member, this.#storedAddresses(member.nodeId));
  }

  close(): void {
    this.#isListening = false;
    clearInterval(this.#timer);
  }

  #member(id: number): Member | undefined {
    return this.#parts.configGroup.configuration.members.find(({ nodeId }) => nodeId === id);
  }

  #storedAddresses(nodeId: number): Buffer {
    const { directory } = this.#parts.stateMachine;
    return valueAt(directory, advertisedKey(nodeId))?.copyValue() ?? Buffer.alloc(0);
  }

  #changes(node: AnnouncedNode): { key: string; value: string }[] {
    const { topology } = this.#parts;
    const { nodeId, advertised } = node;
    const changes: { key: string; value: string }[] = [];
    const value = encodeNodeEntry(node);
    if (value !== encodeNodeEntry(topology().nodes.get(nodeId))) {
      changes.push({ key: nodeKey(nodeId), value });
    }
    if (advertised !== undefined && advertised !== String(this.#storedAddresses(nodeId))) {
      changes.push({ key: advertisedKey(nodeId), value: advertised });
    }
    return this.#member(nodeId) === undefined ? [] : changes;
  }
}
