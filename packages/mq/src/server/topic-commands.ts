import { failRequest, type ReadWaiter } from "@dt/raft";
import type { CommandTable } from "@dt/rpc";
import { MqCommand } from "../command/numbers.ts";
import { encodeTopics, readNames, type TopicInfo } from "../command/topics.ts";
import { encodeJson } from "../group/group-request.ts";
import type { Histories } from "../history.ts";
import { rejectRequest } from "../rejection.ts";
import type { PartitionOptions } from "./partition-options.ts";

/** This node's view of the cluster's topics. */
export interface TopicSource {
  /** Changes whenever the topics change. Without it, coordinators compare the topics at every check. */
  readonly revision?: number;
  /** Returns null if the topic does not exist. */
  find(name: string): TopicInfo | null;
  all(): readonly TopicInfo[];
  /** The raft groups that coordinate consumer groups, always in the same order. */
  coordinators?(): readonly number[];
  /** The settings of the partition with this raft group. An unknown one has no retention limit. */
  optionsOf?(groupId: number): PartitionOptions;
  /** True if the metadata records that the partition with this raft group was deleted. An unknown one may just be new. @internal */
  isDeleted?(groupId: number): boolean;
  /** When the partition with this raft group was created; 0 if unknown. @internal */
  createdMs?(groupId: number): number;
  /** The histories of the partitions that were restored, recovered or recreated, by raft group. A change makes a new map. @internal */
  histories?(): ReadonlyMap<number, Histories>;
}

/** Registers the commands that list topics and coordinators on the raft group that stores topic metadata. */
export function addTopicCommands(
  table: CommandTable,
  group: { read(waiter: ReadWaiter): void },
  topics: TopicSource,
): void {
  table.on(MqCommand.topics, (request, body, start, end) => {
    const names = readNames(body, start, end);
    if (names === null) {
      rejectRequest(request, "DT_MQ_REQUEST_MALFORMED");
      return;
    }
    group.read({
      ready: () => {
        const found = names.length === 0 ? topics.all() : names.map((name) => topics.find(name));
        const known = found.filter((topic) => topic !== null);
        request.reply(encodeTopics, known);
      },
      fail: (error) => failRequest(request, error),
    });
  });
  table.on(MqCommand.coordinators, (request) => {
    group.read({
      ready: () => request.reply(encodeJson, topics.coordinators?.() ?? []),
      fail: (error) => failRequest(request, error),
    });
  });
}
