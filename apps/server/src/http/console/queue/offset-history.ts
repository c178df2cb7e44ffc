import type { RaftServer } from "@dt/raft";
import { PartitionState } from "@dt/mq/internal";
import type { OffsetSeries } from "../../../gen/monitor.ts";
import { localOffsets } from "../../../metrics/local-offsets.ts";

/** The sampling interval, and the number of samples in an hour. */
export const SAMPLE_SECONDS = 15;
const KEPT_SAMPLES = 240;
/** The `topic` of a series of start offsets. Nodes of 0.6.0 take it for the end offsets of a lagging replica, and ignore it. */
export const START = "start";

type Groups = ReturnType<RaftServer["groups"]>;

/** Records the last hour's partition offsets and consumer group offsets from this node's replicas. */
export class OffsetHistory {
  /** Only changes are stored, so an idle partition costs nothing. */
  #series = new Map<string, OffsetSeries>();
  readonly #groups: () => Groups;
  readonly #timer: NodeJS.Timeout;

  constructor(groups: () => Groups) {
    this.#groups = groups;
    this.#timer = setInterval(() => this.sample(currentSample()), SAMPLE_SECONDS * 1000);
    this.#timer.unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Returns the series of a topic whose partitions are these groups. */
  of(topic: string, groupIds: readonly number[]): OffsetSeries[] {
    return [...this.#series.values()].filter(({ consumerGroup, topic: of, partition }) =>
      consumerGroup === "" ? groupIds.includes(partition) : of === topic,
    );
  }

  sample(now: number): void {
    const before = this.#series;
    // Drop the series of replicas that this node no longer hosts.
    this.#series = new Map();
    const note = (
      consumerGroup: string,
      topic: string,
      partition: number,
      offset: number,
    ): void => {
      const name = `${consumerGroup}\u0000${topic}\u0000${partition}`;
      const series = before.get(name) ?? {
        consumerGroup,
        topic,
        partition,
        looks: [],
        offsets: [],
      };
      add(series, now, offset);
      this.#series.set(name, series);
    };
    const groups = this.#groups();
    for (const { groupId, stateMachine } of groups) {
      if (stateMachine instanceof PartitionState) {
        note("", "", groupId, stateMachine.nextOffset);
        note("", START, groupId, stateMachine.startOffset);
      }
    }
    for (const { consumerGroup, topic, partition, offset } of localOffsets(groups)) {
      note(consumerGroup, topic, partition, offset);
    }
  }
}

function add({ looks, offsets }: OffsetSeries, now: number, offset: number): void {
  if (offsets.at(-1) !== offset) {
    looks.push(now);
    offsets.push(offset);
  }
  // Keep the last sample before the hour as the starting value.
  while ((looks[1] ?? now) < now - KEPT_SAMPLES) {
    looks.shift();
    offsets.shift();
  }
}

/** In units of SAMPLE_SECONDS since the epoch, so that samples align across nodes. */
export function currentSample(): number {
  return Math.floor(Date.now() / 1000 / SAMPLE_SECONDS);
}
