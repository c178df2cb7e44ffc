import { setTimeout as sleep } from "node:timers/promises";
import { CONFIG_GROUP_ID, type OpenNode } from "@dt/cluster";
import { KvClient, valuesIn, type KvStateMachine } from "@dt/kv";
import { changedValuesIn } from "@dt/kv/internal";
import * as z from "zod";
import { historyTermOf, type Histories } from "../history.ts";
import type { PartitionState } from "../partition/partition-state.ts";
import type { TopicSource } from "../server/topic-commands.ts";

/** The parent key in the cluster metadata: `mq/histories/<group id>`. */
const HISTORIES = "mq/histories";
const ENTRY = z.array(
  z.object({ term: z.int().min(1), offset: z.int().min(0), timestampMs: z.int().min(0) }),
);
const RETRY_MS = 1000;

/** The partitions' histories in this node's replica of the cluster metadata. Coordinators and the Kafka port read them there. */
export class PublishedHistories {
  #all: ReadonlyMap<number, Histories> = new Map();
  #seenRevision = -1;

  read({ directory }: KvStateMachine): ReadonlyMap<number, Histories> {
    if (directory.revision !== this.#seenRevision) {
      const changed = changedValuesIn(directory, HISTORIES, this.#seenRevision);
      this.#seenRevision = directory.revision;
      const entries = Array.from(
        changed ?? valuesIn(directory, HISTORIES),
        (value) =>
          [Number(value.key.slice(HISTORIES.length + 1)), decode(value.copyValue())] as const,
      );
      if (entries.length > 0) {
        this.#all = new Map([...this.#all, ...entries]);
      }
    }
    return this.#all;
  }
}

function decode(bytes: Buffer): Histories {
  try {
    return ENTRY.parse(JSON.parse(bytes.toString()));
  } catch {
    // The partition's next leader replaces an invalid entry.
    return [];
  }
}

/** Copies a partition's histories to the cluster metadata, unless they are there. Retries while `isLeading`, and never rejects. */
export async function publishHistories(
  node: Pick<OpenNode, "client" | "loggerFor">,
  topics: Required<Pick<TopicSource, "histories">>,
  groupId: number,
  state: PartitionState,
  isLeading: () => boolean,
): Promise<void> {
  for (let tries = 0; isLeading(); tries++) {
    const published = topics.histories().get(groupId) ?? [];
    if (historyTermOf(published) >= historyTermOf(state.histories)) {
      // A snapshot below `NEW_HISTORY_LEVEL` has no histories.
      state.histories = state.histories.length === 0 ? published : state.histories;
      return;
    }
    try {
      const tree = new KvClient(node.client.raft, { groupId: CONFIG_GROUP_ID, tree: "directory" });
      await tree.put(`${HISTORIES}/${groupId}`, JSON.stringify(state.histories));
      return;
    } catch (err) {
      if (tries === 0 && isLeading()) {
        node
          .loggerFor("topics")
          .warn(
            { groupId, err },
            "failed to tell consumer groups about a partition's new history; retrying",
          );
      }
      await sleep(RETRY_MS, null, { ref: false });
    }
  }
}
