import { CoordinatorState, PartitionState, readPartitionName } from "@dt/mq";
import type { RaftServer } from "@dt/raft";
import type { OffsetSeries } from "../../../gen/monitor.ts";

/** Seconds between looks, and how many of them are an hour. */
export const LOOK_SECONDS = 15;
const KEPT_LOOKS = 240;

type Groups = ReturnType<RaftServer["groups"]>;

/** Where partitions ended and how far consumer groups had read within the last hour, by this node's replicas. */
export class OffsetHistory {
  /** An offset is kept when it has changed: what stands still costs nothing. */
  #series = new Map<string, OffsetSeries>();
  readonly #groups: () => Groups;
  readonly #timer: NodeJS.Timeout;

  constructor(groups: () => Groups) {
    this.#groups = groups;
    this.#timer = setInterval(() => this.look(currentLook()), LOOK_SECONDS * 1000);
    this.#timer.unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** What there is of a topic, whose partitions are these groups. */
  of(topic: string, groupIds: readonly number[]): OffsetSeries[] {
    return [...this.#series.values()].filter(({ consumerGroup, topic: of, partition }) =>
      consumerGroup === "" ? groupIds.includes(partition) : of === topic,
    );
  }

  look(now: number): void {
    const before = this.#series;
    // What this node has no more is forgotten.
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
    for (const { groupId, stateMachine } of this.#groups()) {
      if (stateMachine instanceof PartitionState) {
        note("", "", groupId, stateMachine.nextOffset);
      } else if (stateMachine instanceof CoordinatorState) {
        for (const [consumerGroup, { positions }] of stateMachine.groups) {
          for (const [name, { offset }] of positions) {
            const { topic, partition } = readPartitionName(name);
            note(consumerGroup, topic, partition, offset);
          }
        }
      }
    }
  }
}

function add({ looks, offsets }: OffsetSeries, now: number, offset: number): void {
  if (offsets.at(-1) !== offset) {
    looks.push(now);
    offsets.push(offset);
  }
  // The last one from before the hour says where it began.
  while ((looks[1] ?? now) < now - KEPT_LOOKS) {
    looks.shift();
    offsets.shift();
  }
}

/** Since the epoch, in units of LOOK_SECONDS: nodes count alike. */
export function currentLook(): number {
  return Math.floor(Date.now() / 1000 / LOOK_SECONDS);
}
