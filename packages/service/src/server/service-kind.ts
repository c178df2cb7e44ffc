import { randomUUID } from "node:crypto";
import type { GroupKind } from "@dt/cluster";
import type { Logger, RaftGroup } from "@dt/raft";
import type { ReplicatedService } from "../definition/service.ts";
import { checker } from "../errors.ts";
import { Replica } from "../replica/replica.ts";
import { ShardContext } from "../shard/shard-context.ts";
import { Shard } from "../shard/shard.ts";
import { compareSqliteVersions } from "../shard/sqlite-versions.ts";
import { DEFAULT_LOGGER } from "./default-logger.ts";
import { addInspectCommands } from "./inspect-commands.ts";
import { addReplicaCommands } from "./replica-commands.ts";

/** The shard that each running group serves. */
export const SHARDS: WeakMap<RaftGroup<never>, Shard> = new WeakMap();

const INPUTS_NOTICE =
  'with state: "sqlite", every replica runs each write, so writes must not change; deploy database: "sqlite" instead';

/**
 * Turns a service into a group kind, for `startNode`, `dt/server`, and the backup and recovery functions. Register it under the
 * service's name, and add one group for each shard, starting at the service's `groupId`. `serve` does both. By default, warnings
 * and errors are logged to standard error.
 */
export function serviceKind(
  service: ReplicatedService,
  logger: Logger = DEFAULT_LOGGER,
): GroupKind<Buffer> {
  const isSqlite = service.state === "sqlite";
  const otherVersions = new Set<string>();
  let needsNotice = isSqlite && service.database === undefined;
  return (groupId, _entry, node) => {
    const shard = groupId - service.groupId;
    if (shard < 0 || shard >= service.shards) {
      const last = service.groupId + service.shards - 1;
      checker.reject([
        `groupId: ${service.name} has the groups ${service.groupId} to ${last}, not ${groupId}`,
      ]);
    }
    const replica = new Replica(service, shard, node.directory, logger);
    let running: { readonly context: ShardContext; readonly shard: Shard } | null = null;
    return {
      stateMachine: replica.stateMachine,
      commands(table, group) {
        const context = new ShardContext(replica, group, logger, () => randomUUID());
        running = {
          context,
          shard: new Shard(shard, context, isSqlite ? node.hasSpace : () => true),
        };
        SHARDS.set(group as RaftGroup<never>, running.shard);
        addReplicaCommands(table, service, running.shard);
        addInspectCommands(table, context, running.shard, node);
        if (isSqlite) {
          compareSqliteVersions(context, otherVersions);
        }
        if (needsNotice) {
          needsNotice = false;
          logger.warn({ service: service.name }, INPUTS_NOTICE);
        }
      },
      onLeading: (term) => running?.shard.onLeading(term),
      onStopped() {
        running?.context.close();
        replica.close();
      },
    };
  };
}
