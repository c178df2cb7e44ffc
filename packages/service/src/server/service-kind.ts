import type { GroupKind } from "@dt/cluster";
import type { Logger } from "@dt/raft";
import type { ReplicatedService } from "../definition/service.ts";
import { checker } from "../errors.ts";
import { openReplica } from "../replica/open-replica.ts";
import { DEFAULT_LOGGER } from "./default-logger.ts";
import { addReplicaCommands } from "./replica-commands.ts";
import { Upgrader } from "./upgrader.ts";

/**
 * Turns a service into a group kind, for `startNode`, `dt/server`, and the backup and recovery functions. Register it under the
 * service's name, and add one group for each shard, starting at the service's `groupId`. `serve` does both. By default, errors
 * are logged to standard error.
 */
export function serviceKind(
  service: ReplicatedService,
  logger: Logger = DEFAULT_LOGGER,
): GroupKind<Buffer> {
  return (groupId, _entry, node) => {
    const shard = groupId - service.groupId;
    if (shard < 0 || shard >= service.shards) {
      const last = service.groupId + service.shards - 1;
      checker.reject([
        `groupId: ${service.name} has the groups ${service.groupId} to ${last}, not ${groupId}`,
      ]);
    }
    const replica = openReplica(service, shard, () => node.directory, logger);
    const hasSpace = service.state === "sqlite" ? node.hasSpace : (): boolean => true;
    let upgrader: Upgrader | null = null;
    return {
      stateMachine: replica.stateMachine,
      commands(table, group) {
        upgrader = new Upgrader(replica, group, logger);
        replica.isDiverged = () => (group.status().divergedIndex ?? 0) > 0;
        addReplicaCommands(table, { shard, replica, group, upgrader, hasSpace });
      },
      onLeading: (term) => upgrader?.onLeading(term),
      onStopped: () => replica.close(),
    };
  };
}
