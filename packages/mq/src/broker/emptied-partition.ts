import { CONFIG_GROUP_ID, type OpenNode } from "@dt/cluster";
import { RaftError } from "@dt/raft";
import { RpcError } from "@dt/rpc";
import { QueueCalls } from "../client/queue/queue-calls.ts";
import { TopicCache } from "../client/topic-cache.ts";
import { MqError } from "../errors.ts";
import { restoreQueue } from "../topic/queue-settings.ts";
import type { LocalTopics } from "./local-topics.ts";

/**
 * Gives a partition that has started empty the pause and the limits that a queue has in another partition of the topic.
 * Rejects with DT_RAFT_NOT_READY while none of those responds.
 */
export async function restoreSettings(
  node: Pick<OpenNode, "client" | "loggerFor">,
  topics: LocalTopics,
  groupId: number,
  queue: string,
): Promise<void> {
  const topic = topics.find(topics.nameOf(groupId));
  if (topic === null) {
    throw new RaftError({ code: "DT_RAFT_NOT_READY" });
  }
  const others = topic.groupIds.filter((id) => id !== groupId);
  if (others.length === 0) {
    return;
  }
  const intact = others.filter((id) => !topics.isEmptied(id));
  const { raft } = node.client;
  const calls = new QueueCalls(raft, new TopicCache(raft, CONFIG_GROUP_ID), topic.name, queue);
  try {
    const source = await Promise.any(
      (intact.length > 0 ? intact : others).map((id) =>
        calls.call(id, "status", {}).then(() => id),
      ),
    );
    await restoreQueue(calls, topic.groupIds, new Set([groupId]), [source, groupId]);
  } catch (err) {
    if (!(err instanceof AggregateError ? err.errors : [err]).every(isRejection)) {
      throw new RaftError({ code: "DT_RAFT_NOT_READY" }, { cause: err });
    }
    // A retry would be rejected too, so the queue would never start.
    node
      .loggerFor("topics")
      .warn(
        { groupId, topic: topic.name, queue, err },
        "failed to copy a queue's settings to an emptied partition; run dt cluster recover",
      );
  }
}

function isRejection(error: unknown): boolean {
  return (
    error instanceof MqError ||
    (error instanceof RpcError && ["DT_RPC_REMOTE", "DT_RPC_REFUSED"].includes(error.code))
  );
}
