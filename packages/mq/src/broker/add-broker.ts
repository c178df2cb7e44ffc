import { join } from "node:path";
import { CONFIG_GROUP_ID, type GroupKind, type GroupParts, type OpenNode } from "@dt/cluster";
import { COORDINATOR_KIND, diskUsage, PARTITION_KIND } from "@dt/cluster/internal";
import { coordinatorParts } from "../group/coordinator-parts.ts";
import type { PartitionLog } from "../server/partition-group.ts";
import { PartitionHost } from "../server/partition-host.ts";
import { addTopicCommands } from "../server/topic-commands.ts";
import { COORDINATOR_OPTIONS } from "../topic/coordinators.ts";
import { auditCoordinator, auditPartition, auditSchedules } from "./audited-commands.ts";
import { restoreSettings } from "./emptied-partition.ts";
import { LocalTopics } from "./local-topics.ts";
import { addHistoriesCommand, publishHistories } from "./published-histories.ts";
import { addSchedules } from "./schedules/schedule-commands.ts";
import { SpaceReserve } from "./space-reserve.ts";
import { groupGuard, guardTopic, requireCurrentAcl } from "./topic-acl.ts";

/** The message queue on one node. */
export interface Broker {
  readonly topics: LocalTopics;
  readonly partitions: PartitionHost;
}

const PARTITION_OPTIONS = {
  /** The largest batch that a topic may accept, and its header. */
  maxEntryBytes: (8 << 20) + 1024,
  /** Disk space is reclaimed at each snapshot. Snapshots of partitions are small. */
  snapshotEveryBytes: 64 << 20,
};

/** Makes a cluster node host partitions and consumer group coordinators. Pass it to `startNode` as `setup`. */
export function addBroker(node: OpenNode): Broker {
  const { maxEntryBytes } = node.groupOptions(PARTITION_OPTIONS);
  const topics = new LocalTopics(node.configState, maxEntryBytes);
  const logger = node.loggerFor("topics");
  const reserve = new SpaceReserve(node.directory, logger, () => node.configGroup.stopped === null);
  const logs = new Map<number, { roll(): void }>();
  // A log that has rolled deletes its dropped segments, instead of keeping them for reuse.
  reserve.onTouched = () => logs.forEach((log) => log.roll());
  const partitions = new PartitionHost(
    () => !reserve.isTouched,
    () => reserve.spareBytes,
  );
  const { guard } = node;
  auditPartition(node, partitions.handlers, topics);
  guardTopic(partitions.handlers, guard, topics);
  requireCurrentAcl(partitions.handlers, guard);
  addTopicCommands(node.raft.commands(CONFIG_GROUP_ID), node.configGroup, topics);
  addHistoriesCommand(node, topics);
  addSchedules(node, topics);
  auditSchedules(node);
  const coordinator: GroupKind = (_groupId, { emptiedMs = -Infinity }): GroupParts => {
    const parts = coordinatorParts(topics, groupGuard(guard));
    parts.stateMachine.emptiedMs = emptiedMs;
    return {
      ...parts,
      commands: (table, group: Parameters<typeof parts.commands>[1]) => {
        parts.commands(table, group);
        auditCoordinator(node, table);
        requireCurrentAcl(table, guard);
      },
      options: COORDINATOR_OPTIONS,
    };
  };
  const partition: GroupKind = (groupId, { emptiedMs }): GroupParts => {
    let log: (PartitionLog & { roll(): void }) | null = null;
    let leaderTerm: number | null = null;
    const parts = partitions.parts(() => topics.optionsOf(groupId), {
      confirmOptions: () =>
        new Promise((resolve, reject) => {
          node.configGroup.read({ ready: resolve, fail: reject }, true);
        }),
      mayRead: (request) =>
        !guard.isOn ||
        (guard.isCurrent(request, false) &&
          guard.allowsTopic(request.connection.peer, "read", topics.nameOf(groupId))),
      ...(emptiedMs !== undefined && {
        restoreSettings: (queue: string) => restoreSettings(node, topics, groupId, queue),
      }),
      log: () => log,
      diskBytes: () =>
        diskUsage(join(node.directory.path, String(groupId)), node.directory.fileSystem),
      rollLog: () => log?.roll(),
      onError: (error) =>
        logger.warn(
          { groupId, topic: topics.nameOf(groupId), err: error },
          "partition cleanup failed and will be retried",
        ),
    });
    parts.stateMachine.cliName = () => {
      const topic = topics.find(topics.nameOf(groupId));
      return topic ? `${topic.name} --partition ${topic.groupIds.indexOf(groupId)}` : undefined;
    };
    return {
      ...parts,
      onLeading: (term) => {
        leaderTerm = term;
        parts.onLeading(term);
        if (term !== null) {
          void publishHistories(
            node,
            topics,
            groupId,
            parts.stateMachine,
            () => leaderTerm === term,
          );
        }
      },
      onLog: (opened) => {
        log = opened;
        logs.set(groupId, opened);
      },
      onReplicaClosed: () => {
        logs.delete(groupId);
        partitions.forgetStopped(groupId);
      },
      options: PARTITION_OPTIONS,
    };
  };
  node.addKinds(
    new Map([
      [COORDINATOR_KIND, coordinator],
      [PARTITION_KIND, partition],
    ]),
  );
  return { topics, partitions };
}
