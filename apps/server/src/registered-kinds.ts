import {
  ServerError,
  type GroupEntry,
  type GroupParts,
  type KindSource,
  type ReplicaContext,
} from "@dt/cluster";
import { COORDINATOR_KIND, FLAT_KIND, PARTITION_KIND, TREE_KIND } from "@dt/cluster/internal";
import type { Broker } from "@dt/mq/broker";

/** What a kind receives for one replica, including the queue of this server. */
type GroupNode = ReplicaContext & Broker;

/**
 * Creates the parts of a replica of a custom group kind. Called whenever a replica starts. If it
 * throws, only that replica fails to start.
 */
export type GroupKind<R = unknown> = (
  groupId: number,
  entry: GroupEntry,
  node: GroupNode,
) => GroupParts<R>;

const BUILT_IN = [TREE_KIND, FLAT_KIND, COORDINATOR_KIND, PARTITION_KIND];
const kinds = new Map<string, GroupKind>();

/**
 * Registers a custom group kind for all servers in this process. Call it before `runServer`, on every
 * node that will host such groups. Throws DT_SERVER_GROUP_KIND if the name is taken.
 */
export function registerGroupKind<R>(name: string, make: GroupKind<R>): void {
  const known = [...BUILT_IN, ...kinds.keys()];
  if (known.includes(name)) {
    throw new ServerError({ code: "DT_SERVER_GROUP_KIND", kind: name, known });
  }
  kinds.set(name, make);
}

/** The registered kinds for one server, including those that are registered later. */
export function registeredKinds(broker: Broker): KindSource {
  return {
    keys: () => kinds.keys(),
    get(name) {
      const make = kinds.get(name);
      // Each replica has its own `node`. A copy would lose `directory`.
      return make && ((id, entry, node) => make(id, entry, Object.assign(node, broker)));
    },
  };
}
