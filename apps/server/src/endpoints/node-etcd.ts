import { hostname } from "node:os";
import { join } from "node:path";
import type { SecureContextOptions } from "node:tls";
import { messageOf } from "@dt/codec/internal";
import { CONFIG_GROUP_ID, type HostPort } from "@dt/cluster";
import { diskUsage, formatAddress } from "@dt/cluster/internal";
import { KvClient } from "@dt/kv";
import {
  EtcdPort,
  type EtcdAccess,
  type EtcdHost,
  type EtcdMember,
  type EtcdStatus,
} from "@dt/kv-etcd";
import { RaftAdmin, type RaftClient } from "@dt/raft";
import { RepeatLog } from "@dt/rpc/internal";
import type { ServerConfig } from "../config/server-config.ts";
import { HostGuard } from "../http/host-guard.ts";
import { HTTP_REJECTIONS, HttpError } from "../http/http-error.ts";
import { isCertified } from "../security/certified-name.ts";
import { tlsOptions } from "../security/tls-options.ts";
import type { EndpointNode } from "./endpoint-node.ts";
import { EtcdGroup } from "./etcd-group.ts";
import { EtcdLogins } from "./etcd-logins.ts";
import { preferLocalReplica } from "./local-replica.ts";
import { StoreStatus } from "./store-status.ts";

/** Serves etcd clients on this node, whichever nodes host the store's group. */
export class NodeEtcd implements EtcdHost {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly access: EtcdAccess;
  readonly #node: EndpointNode;
  readonly #group: EtcdGroup;
  readonly #status: StoreStatus;
  readonly #port: EtcdPort;
  #raft: RaftClient | null = null;
  /** Uses `#raft` for its calls. */
  #store: KvClient | null = null;

  constructor(node: EndpointNode) {
    this.#node = node;
    this.clusterId = node.config.clusterId;
    this.nodeId = node.raft.nodeId;
    this.#group = new EtcdGroup(node.client, node.stores);
    this.#status = new StoreStatus(node.raft, node.client);
    const timeMs = (): number => node.raft.group(CONFIG_GROUP_ID)?.timeMs() ?? Date.now();
    this.access = new EtcdLogins(node.access, node.client, this.#group, node.stores, timeMs);
    const guard = new HostGuard(namesOf(node.config), (name) => isCertified(node.access.tls, name));
    const { tls } = node.access;
    const failures = new RepeatLog((facts, message) => node.logger.error(facts, message), {
      message: "an etcd request failed",
    });
    const violations = new RepeatLog((facts, message) => node.logger.warn(facts, message), {
      message: "closed an etcd connection that canceled too many calls or violated HTTP/2",
    });
    this.#port = new EtcdPort(this, {
      tls: tls === undefined ? undefined : tlsOptions(tls),
      onError: (error, address) => failures.note(String(error), { err: error, address }),
      onProtocolError: (err, address) => violations.note(err.message, { err, address }),
      refusal: (headers) => {
        try {
          guard.check({ headers });
          return null;
        } catch (error) {
          const status = error instanceof HttpError ? HTTP_REJECTIONS[error.code] : 500;
          return { status, message: messageOf(error) };
        }
      },
    });
  }

  async store(): Promise<KvClient> {
    const groupId = this.#group.groupId || (await this.#group.find());
    // When its credentials change, the node replaces its client and closes the old one.
    const raft = this.#node.client();
    if (this.#store === null || raft !== this.#raft) {
      this.#raft = raft;
      const channel = this.#status.observe(preferLocalReplica(raft, this.#node.raft));
      this.#store = new KvClient(channel, { groupId, flat: true });
    }
    return this.#store;
  }

  async status(): Promise<EtcdStatus> {
    try {
      return await this.#status.read(await this.#group.find());
    } catch {
      // The store's group cannot be located.
      return { leaderId: 0, term: 0, index: 0 };
    }
  }

  /** Returns the disk usage of the log and snapshots, including preallocated space. */
  async diskBytes(): Promise<number> {
    try {
      const directory = join(this.#node.config.dataDir, String(await this.#group.find()));
      return await diskUsage(directory);
    } catch {
      return 0;
    }
  }

  term(): number {
    return this.#status.termOf(this.#group.groupId);
  }

  refreshTerm(): Promise<unknown> | null {
    const { groupId } = this.#group;
    return groupId === 0 ? null : this.#status.refresh(groupId);
  }

  async moveLeader(nodeId: number): Promise<void> {
    const groupId = await this.#group.find();
    await new RaftAdmin(this.#node.client(), groupId).transferLeadership(nodeId);
  }

  async members(): Promise<readonly EtcdMember[]> {
    const nodes = await this.#node.peers.all();
    return nodes.map(({ member, addresses: { etcd } }) => ({
      nodeId: member.nodeId,
      peerUrls: [this.#urlOf(member)],
      clientUrls: etcd === undefined ? [] : [this.#urlOf(etcd)],
    }));
  }

  /** Rejects with the system error. */
  async listen({ host, port }: HostPort): Promise<void> {
    await this.#port.listen(host, port, { exclusive: true });
  }

  reloadTls(material: SecureContextOptions): void {
    this.#port.reloadTls(material);
  }

  close(): Promise<void> {
    return this.#port.close();
  }

  #urlOf(address: HostPort): string {
    return `${this.#node.access.tls === undefined ? "http" : "https"}://${formatAddress(address)}`;
  }
}

/** Returns the host names under which clients may address this node. */
function namesOf({ listen, advertise, etcd, http }: ServerConfig): string[] {
  const own = [listen, advertise, ...(etcd === null ? [] : [etcd.listen, etcd.advertise])];
  return [hostname(), ...own.map(({ host }) => host), ...(http?.allowedHosts ?? [])];
}
