import { failRequest, type ReadWaiter } from "@dt/raft";
import type { CommandTable } from "@dt/rpc";
import { MqCommand } from "../command/numbers.ts";
import { encodeTopics, readNames, type TopicInfo } from "../command/topics.ts";
import { encodeJson } from "../group/group-request.ts";

/** The topics of a cluster, as this node knows them. */
export interface TopicSource {
  /** Null when there is none with this name. */
  find(name: string): TopicInfo | null;
  all(): readonly TopicInfo[];
  /** The raft groups that keep the consumer groups, always in the same order. */
  coordinators?(): readonly number[];
}

/** Lets clients ask the group that keeps the topics which ones there are, and where. */
export function addTopicCommands(
  table: CommandTable,
  group: { read(waiter: ReadWaiter): void },
  topics: TopicSource,
): void {
  table.on(MqCommand.topics, (request, body, start, end) => {
    const names = readNames(body, start, end);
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
