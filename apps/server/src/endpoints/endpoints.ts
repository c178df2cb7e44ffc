import type { SecureContextOptions } from "node:tls";
import { ExitCode, CONFIG_GROUP_ID, type HostPort } from "@dt/cluster";
import { startStep, formatAddress } from "@dt/cluster/internal";
import type { Member } from "@dt/raft";
import type { BrokerReport, NodeEndpoints } from "../gen/endpoints.ts";
import { tlsMaterial } from "../security/tls-options.ts";
import type { ClientAccess } from "./client-access.ts";
import type { EndpointNode } from "./endpoint-node.ts";
import { addEndpointService, PeerEndpoints } from "./peer-endpoints.ts";
import { isOutOfReach } from "./shared-addresses.ts";

interface Endpoint {
  listen(address: HostPort): Promise<void>;
  reloadTls(material: SecureContextOptions): void;
  close(): Promise<void>;
}

/** A node's Kafka and etcd ports. Their code is loaded only if they are enabled. */
export class Endpoints {
  readonly #open: Endpoint[] = [];
  #access: ClientAccess | null = null;

  /** Rejects with DT_SERVER_START if a port cannot be opened. */
  async start(parts: Omit<EndpointNode, "peers">): Promise<void> {
    const { raft, client, config } = parts;
    const { kafka, etcd } = config;
    if (kafka === null && etcd === null) {
      return;
    }
    this.#access = parts.access;
    let report: (() => BrokerReport) | undefined;
    const own = (): NodeEndpoints => ({
      kafka: kafka?.advertise,
      etcd: etcd?.advertise,
      broker: report?.(),
      leads: raft
        .groups()
        .filter((group) => group.leader()?.nodeId === raft.nodeId)
        .map(({ groupId }) => groupId),
    });
    addEndpointService(raft.commands(CONFIG_GROUP_ID), own);
    const members = (): readonly Member[] => {
      const group = raft.group(CONFIG_GROUP_ID);
      return group?.configuration.members ?? [];
    };
    const peers = new PeerEndpoints(raft.nodeId, own, client, members, parts.advertisedBy);
    const node = { ...parts, peers };
    if (kafka !== null) {
      const { NodeKafka } = await import("./node-kafka.ts");
      const endpoint = new NodeKafka(node);
      report = () => endpoint.report();
      await this.#listen(endpoint, kafka.listen, "Kafka");
      if (isOutOfReach(kafka.advertise, raft.nodeId, members())) {
        parts.logger.warn(
          { address: formatAddress(kafka.advertise) },
          "Kafka clients on other machines cannot reach this node: set a host in kafka.listen or kafka.advertise",
        );
      }
    }
    if (etcd !== null) {
      const { NodeEtcd } = await import("./node-etcd.ts");
      await this.#listen(new NodeEtcd(node), etcd.listen, "etcd");
    }
  }

  /** Applies reloaded keys, certificates, users and tokens. */
  reload(): void {
    const { tls } = this.#access ?? {};
    this.#access?.logins.reload();
    // This ends the etcd watches of deleted users.
    this.#access?.guard.renew();
    if (tls !== undefined) {
      this.#open.forEach((endpoint) => endpoint.reloadTls(tlsMaterial(tls)));
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#open.splice(0).map((endpoint) => endpoint.close()));
  }

  async #listen(endpoint: Endpoint, address: HostPort, name: string): Promise<void> {
    const action = `cannot listen for ${name} clients on ${formatAddress(address)}`;
    await startStep(ExitCode.listen, action, () => endpoint.listen(address));
    this.#open.push(endpoint);
  }
}
