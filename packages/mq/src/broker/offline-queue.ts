import type { OfflineQueue } from "@dt/cluster";
import { COORDINATOR_KIND, PARTITION_KIND } from "@dt/cluster/internal";
import { MqError } from "../errors.ts";
import { CoordinatorState } from "../group/coordinator-state.ts";
import { PartitionState } from "../partition/partition-state.ts";
import { TopicAdmin } from "../topic/topic-admin.ts";
import { planOffsets } from "./recovered-offsets.ts";

const CHUNK_BYTES = 64 << 10;

/** Lets the backup and recovery functions of `dt/cluster` handle topics. Pass it as their `queue` option. */
export const offlineQueue: OfflineQueue = {
  kinds: {
    [COORDINATOR_KIND]: () => ({ stateMachine: new CoordinatorState() }),
    [PARTITION_KIND]: () => ({ stateMachine: new PartitionState() }),
  },
  planOffsets,
  unknownTopic: (topic) => new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic }),

  async topics(client, timeoutMs) {
    const all = await new TopicAdmin(client, { timeoutMs }).list();
    return new Map(
      all.map(({ name, entry }) => [name, entry instanceof MqError ? [] : entry.groups]),
    );
  },

  async countMessages(chunks) {
    const state = new PartitionState();
    await state.restoreSnapshot(chunks);
    return state.backupCounts();
  },

  async *withoutMessages(chunks, index) {
    const state = new PartitionState();
    await state.restoreSnapshot(chunks);
    state.forget(index);
    const source = state.takeSnapshot();
    for (let next = source.next(CHUNK_BYTES); next !== null; next = source.next(CHUNK_BYTES)) {
      yield next;
    }
  },
};
