import { readFileSync } from "node:fs";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { DiskSpace, nameOf, describeDifference, ENDPOINTS_ROLE } from "@dt/cluster/internal";
import { KvStateMachine } from "@dt/kv";
import { describeQueues, reservedBytes, PartitionState } from "@dt/mq/internal";
import type { RaftServer } from "@dt/raft";
import { pace } from "@dt/rpc/internal";
import { watchersOf } from "@dt/kv/internal";
import type {
  LookRequest,
  NodeView,
  Watcher,
  PartitionsReply,
  PartitionsRequest,
} from "../gen/monitor.ts";
import type { MetricSources } from "../metrics/node-metrics.ts";
import { endingSoon } from "../security/certificate-validity.ts";
import type { OffsetHistory } from "./console/queue/offset-history.ts";

interface Sources extends Pick<MetricSources, "validities" | "check"> {
  readonly raft: Pick<MetricSources["raft"], "group" | "groups">;
  readonly directory: Pick<MetricSources["directory"], "path" | "fileSystem">;
}

/** Returns the handler that reports this node's local state. */
export function nodeViewHandler(
  { raft, directory, validities, check }: Sources,
  history: OffsetHistory | null,
): (request: LookRequest) => Promise<NodeView> {
  const disk = new DiskSpace(directory.path, directory.fileSystem);
  const version = versionOfPackage();
  const watchers = (key: string): Watcher[] => {
    const group = raft.group(CONFIG_GROUP_ID);
    const tree = group?.stateMachine;
    return tree instanceof KvStateMachine
      ? watchersOf(tree.tree, key)
          .filter(({ role }) => role !== ENDPOINTS_ROLE)
          .map(({ identity, address }) => ({
            user: identity.kind === "anonymous" ? "" : nameOf(identity),
            address,
          }))
      : [];
  };
  return async ({ watchedKey, topic, partitionGroups }) => {
    const space = await disk.read();
    const certificates = endingSoon(validities(), Date.now()).map(
      ({ file, toMs }) => `${file} expires on ${new Date(toMs).toISOString().slice(0, 10)}`,
    );
    const isFull = space !== null && space.freeBytes < reservedBytes(space);
    return {
      version,
      freeBytes: space?.freeBytes ?? 0,
      sizeBytes: space?.sizeBytes ?? 0,
      alarms: [
        ...(isFull ? ["the disk is full: messages are rejected"] : []),
        ...check.differences.map(describeDifference),
        ...certificates,
      ],
      watchers: watchedKey === undefined ? [] : watchers(watchedKey),
      offsets: topic === "" ? [] : (history?.of(topic, partitionGroups) ?? []),
    };
  };
}

function versionOfPackage(): string {
  const file = new URL("../../../package.json", import.meta.url);
  return (JSON.parse(readFileSync(file, "utf8")) as { readonly version: string }).version;
}

/** Returns the handler that reports any number of local partition replicas in one response. */
export function partitionsOf(
  raft: Pick<RaftServer, "groups">,
): (request: PartitionsRequest) => Promise<PartitionsReply> {
  return async ({ groupIds, workedGroupIds }) => {
    const [wanted, worked] = [new Set(groupIds), new Set(workedGroupIds)];
    const replicas: PartitionsReply["replicas"] = [];
    const workQueues: PartitionsReply["workQueues"] = [];
    const ledGroupIds: number[] = [];
    for (const group of raft.groups()) {
      const { groupId, nodeId, stateMachine } = group;
      if (!(stateMachine instanceof PartitionState)) {
        continue;
      }
      if (wanted.has(groupId)) {
        const { startOffset, nextOffset, retainedBytes: bytes } = stateMachine;
        replicas.push({ groupId, startOffset, nextOffset, bytes });
      }
      if (worked.has(groupId) && group.leader()?.nodeId === nodeId) {
        ledGroupIds.push(groupId);
        const queues = describeQueues(stateMachine, group.timeMs());
        workQueues.push(...queues.map((queue) => ({ ...queue, groupId })));
        // A description visits every open job.
        await pace(queues.reduce((jobs, { open }) => jobs + open, 0));
      }
    }
    return { replicas, workQueues, ledGroupIds };
  };
}
