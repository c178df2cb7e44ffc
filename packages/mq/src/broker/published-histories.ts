import { setTimeout as sleep } from "node:timers/promises";
import { ByteWriter } from "@dt/codec";
import { encodeNothing, ignore, tryParseJson } from "@dt/codec/internal";
import { CONFIG_GROUP_ID, type OpenNode } from "@dt/cluster";
import { type KvStateMachine } from "@dt/kv";
import { changedValuesIn, DIRECTORY_KINDS, encodePut, EntryKind, valuesIn } from "@dt/kv/internal";
import * as z from "zod";
import { findHistories } from "../client/consumer/find-offset.ts";
import { MqCommand } from "../command/numbers.ts";
import { HISTORIES, historyTermOf, type Histories } from "../history.ts";
import type { PartitionState } from "../partition/partition-state.ts";
import { rejectRequest } from "../rejection.ts";
import { fail } from "../server/work/dispatch/queue-dispatcher.ts";

const ENTRY = z.array(
  z.object({ term: z.int().min(1), offset: z.int().min(0), timestampMs: z.int().min(0) }),
);
const RETRY_MS = 1000;

interface Topics {
  /** Empty for a group that is not a partition. */
  nameOf(groupId: number): string;
  histories(): ReadonlyMap<number, Histories>;
}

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
      if (changed === null || entries.length > 0) {
        this.#all = new Map([...(changed === null ? [] : this.#all), ...entries]);
      }
    }
    return this.#all;
  }
}

function decode(bytes: Buffer): Histories {
  // The partition's next leader replaces an invalid entry.
  return ENTRY.safeParse(tryParseJson(bytes)).data ?? [];
}

/**
 * Makes the leader of the config group store a partition's histories on request, because a node need not have the permission to
 * write the cluster metadata. The leader gets them from the partition, so it does not have to trust the caller.
 */
export function addHistoriesCommand(node: OpenNode, topics: Topics): void {
  const store = async (groupId: number): Promise<void> => {
    const histories = await findHistories(node.client.raft, groupId, true);
    if (historyTermOf(histories) > historyTermOf(topics.histories().get(groupId) ?? [])) {
      const out = new ByteWriter();
      encodePut(out, { key: `${HISTORIES}/${groupId}`, value: JSON.stringify(histories) });
      await new Promise((succeed, reject) => {
        const waiter = { succeed, fail: reject };
        node.configGroup.propose(DIRECTORY_KINDS + EntryKind.put, out.buf, 0, out.pos, waiter);
      });
    }
  };
  node.raft.commands(CONFIG_GROUP_ID).on(MqCommand.histories, (request, body, start, end) => {
    const groupId = end - start === 4 ? body.readUInt32BE(start) : 0;
    node.configGroup.read({
      ready: () =>
        topics.nameOf(groupId) === ""
          ? rejectRequest(request, "DT_MQ_REQUEST_MALFORMED")
          : void store(groupId).then(
              () => request.reply(encodeNothing, null),
              (error: unknown) => fail(request, error),
            ),
      fail: (error) => fail(request, error),
    });
  });
}

function encodeGroupId(out: ByteWriter, groupId: number): void {
  out.u32(groupId);
}

/** Has a partition's histories copied to the cluster metadata, unless they are there. Retries while `isLeading`, and never rejects. */
export async function publishHistories(
  node: Pick<OpenNode, "client" | "loggerFor">,
  topics: Topics,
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
    // A new partition can have a leader before its topic lists it.
    for (let waitMs = 5; topics.nameOf(groupId) === "" && isLeading(); waitMs *= 1.5) {
      await sleep(Math.min(waitMs, RETRY_MS), null, { ref: false });
    }
    try {
      await node.client.raft.call(
        MqCommand.histories,
        CONFIG_GROUP_ID,
        encodeGroupId,
        groupId,
        ignore,
        { idempotent: true },
      );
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
