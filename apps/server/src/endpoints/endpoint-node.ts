import type { Caller } from "@dt/cluster/internal";
import type { PartitionHost } from "@dt/mq";
import type { LocalTopics } from "@dt/mq/broker";
import type { Member, RaftClient, RaftServer } from "@dt/raft";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";
import type { LocalStores } from "../stores/local-stores.ts";
import type { ClientAccess } from "./client-access.ts";
import type { Addresses, PeerEndpoints } from "./peer-endpoints.ts";

/** Dependencies shared by a node's endpoints. */
export interface EndpointNode {
  readonly config: ServerConfig;
  readonly raft: RaftServer;
  /** Calls the cluster under this node's identity. The audit trail attributes the changes to `caller`. */
  readonly client: (caller?: Caller) => RaftClient;
  readonly locate: (groupId: number) => readonly Member[];
  readonly advertisedBy: (member: Member) => Addresses | null;
  readonly topics: LocalTopics;
  readonly partitions: PartitionHost;
  readonly stores: LocalStores;
  readonly access: ClientAccess;
  readonly peers: PeerEndpoints;
  readonly logger: Logger;
}
