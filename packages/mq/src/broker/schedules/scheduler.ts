import { CONFIG_GROUP_ID, type OpenNode } from "@dt/cluster";
import type { LeaderTerm } from "@dt/cluster/internal";
import { errorCodeOf, messageOf } from "@dt/codec/internal";
import type { Logger } from "@dt/raft";
import { JobHeader } from "../../batch/job-headers.ts";
import { queuesOf } from "../../client/queue/queue-calls.ts";
import { TopicCache } from "../../client/topic-cache.ts";
import { decodeMessage } from "../../command/schedules.ts";
import type { TopicInfo } from "../../command/topics.ts";
import { MqError } from "../../errors.ts";
import { required } from "../../required.ts";
import { Occurrence } from "../../schedule/occurrence.ts";
import { isAhead, rewind, Timetable, type Progress } from "../../schedule/timetable.ts";
import type { TopicSource } from "../../server/topic-commands.ts";
import type { KnownSchedule, ScheduleEntry, ScheduleStore } from "./schedule-store.ts";

/** Timers do not follow the wall clock, and the store does not report changes. */
const CHECK_MS = 1000;
const RETRY_MS = 5000;
/** The number of schedules of a topic that send at the same time. */
const CONCURRENCY = 50;
/** How late an occurrence may be with the policies `skip` and `all`. */
const SKIP_AFTER_MS = 60_000;
const ALL_WITHIN_MS = 7 * 24 * 3_600_000;

type SchedulerNode = Pick<OpenNode, "configGroup" | "client" | "loggerFor" | "leaderTasks">;

/** The fields of an entry after its schedule has made progress. */
export function progressed(
  timetable: Timetable,
  progress: Progress,
): Pick<ScheduleEntry, "progress" | "nextMs"> {
  const nextMs = timetable.due(progress);
  return { progress, nextMs: nextMs < Infinity ? nextMs : null };
}

/**
 * Sends the occurrences of stored schedules while this node leads the config group. It records an occurrence after it has sent it.
 * A new leader may therefore send the last one again, and the partition takes that for a producer's retry.
 */
export class Scheduler {
  readonly #node: SchedulerNode;
  readonly #store: ScheduleStore;
  readonly #topics: TopicSource;
  readonly #logger: Logger;
  /** The topics with sends in flight. An unavailable partition delays only its own topic. */
  readonly #busy = new Set<string>();
  /** The store returns the same entry until it changes. */
  readonly #failures = new WeakMap<
    ScheduleEntry,
    { readonly error: string; readonly retryMs: number }
  >();

  constructor(node: SchedulerNode, store: ScheduleStore, topics: TopicSource) {
    this.#node = node;
    this.#store = store;
    this.#topics = topics;
    this.#logger = node.loggerFor("schedules");
    node.leaderTasks.add(async (term) => {
      let waitMs = CHECK_MS;
      while (await term.sleep(waitMs)) {
        waitMs = this.#check(term);
      }
    });
  }

  lastError(entry: ScheduleEntry): string | null {
    const early = "the clock went back, and the schedule waits for the time that it had reached";
    return (
      this.#failures.get(entry)?.error ??
      (isAhead(entry.progress, this.#node.configGroup.timeMs()) ? early : null)
    );
  }

  /** Starts the schedules that are due. Returns the time until the next check. */
  #check(term: LeaderTerm): number {
    const nowMs = this.#node.configGroup.timeMs();
    const idle = this.#store.all().filter(({ entry }) => !this.#busy.has(entry.topic));
    const waits = idle.map((schedule) => this.#waitOf(schedule, nowMs));
    const due = idle.filter((_, at) => waits[at] === 0);
    for (const [topic, schedules] of Map.groupBy(due, ({ entry }) => entry.topic)) {
      void this.#serve(topic, schedules).then(() => term.wake());
    }
    return waits.filter((waitMs) => waitMs > 0).reduce((a, b) => Math.min(a, b), CHECK_MS);
  }

  #waitOf({ entry, isOrphan }: KnownSchedule, nowMs: number): number {
    const { isPaused, nextMs, progress } = entry;
    const isCorrected = isAhead(progress, nowMs) && rewind(progress, nowMs) !== null;
    // Deleting an orphan and following a corrected clock do not wait for an occurrence.
    const isUrgent = isOrphan || (isCorrected && !isPaused);
    const occursMs = isPaused || nextMs === null ? Infinity : nextMs;
    const dueMs = isUrgent ? 0 : occursMs;
    return Math.max(
      0,
      dueMs - nowMs,
      (this.#failures.get(entry)?.retryMs ?? 0) - performance.now(),
    );
  }

  /** Never rejects. */
  async #serve(topic: string, schedules: readonly KnownSchedule[]): Promise<void> {
    this.#busy.add(topic);
    for (let at = 0; at < schedules.length; at += CONCURRENCY) {
      const steps = schedules
        .slice(at, at + CONCURRENCY)
        .map(({ entry }) => this.#step(entry).catch((error: unknown) => this.#fail(entry, error)));
      await Promise.all(steps);
    }
    this.#busy.delete(topic);
  }

  async #step({ topic, name, cron, timeZone }: ScheduleEntry): Promise<void> {
    const timetable = await Timetable.parse(cron, timeZone, true);
    // A deposed leader must not send for a schedule that was paused or removed.
    await this.#store.confirm();
    const known = this.#store.find(topic, name);
    const nowMs = this.#node.configGroup.timeMs();
    if (known?.isOrphan === true) {
      await this.#store.delete(known.entry);
    } else if (
      known?.entry.cron === cron &&
      known.entry.timeZone === timeZone &&
      this.#waitOf(known, nowMs) === 0
    ) {
      const { entry, revision } = known;
      const rewound = rewind(entry.progress, nowMs);
      const change =
        rewound === null
          ? await this.#send(entry, timetable, nowMs)
          : progressed(timetable, rewound);
      // After a concurrent change, the next check decides again.
      await this.#store.swap({ ...entry, ...change }, revision);
    }
  }

  async #send(
    entry: ScheduleEntry,
    timetable: Timetable,
    nowMs: number,
  ): Promise<Partial<ScheduleEntry>> {
    const { name, missed, progress } = entry;
    const firstMs = required(entry.nextMs, "the time of a due schedule");
    const latestMs = timetable.latest(firstMs, nowMs);
    const dueMs =
      missed === "all"
        ? Math.min(latestMs, Math.max(firstMs, timetable.next(nowMs - ALL_WITHIN_MS)))
        : latestMs;
    const change = progressed(timetable, timetable.advance(progress, dueMs));
    if (missed === "skip" && nowMs - dueMs > SKIP_AFTER_MS) {
      return change;
    }
    const topic = this.#topics.find(entry.topic);
    if (topic === null) {
      throw new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic: entry.topic });
    }
    const message = decodeMessage(entry.message);
    const occurrence = new Occurrence(topic, name, message, dueMs, entry.overlap);
    const isSent = await occurrence.send(this.#node.client.raft, progress);
    if (entry.overlap === "skip" || JobHeader.priority in message.headers) {
      await this.#index(topic, message.partition);
    }
    return isSent ? { ...change, lastMs: dueMs } : change;
  }

  /** Makes the queues examine the occurrence now. Otherwise it would wait behind their unread messages. */
  async #index({ name, groupIds }: TopicInfo, partition: number): Promise<void> {
    const { raft } = this.#node.client;
    const groupId = required(groupIds[partition], "the partition's group");
    const queues = await queuesOf(raft, new TopicCache(raft, CONFIG_GROUP_ID), name, groupId);
    await Promise.all(queues.map((calls) => calls.call(groupId, "prepare", { isIndexed: true })));
  }

  #fail(entry: ScheduleEntry, err: unknown): void {
    const error = messageOf(err);
    // The next leader continues a step that a leadership transfer has interrupted.
    const isDeposed = !this.#node.configGroup.isLeader || errorCodeOf(err) === "DT_RAFT_NOT_LEADER";
    if (!isDeposed && error !== this.#failures.get(entry)?.error) {
      this.#logger.warn(
        { topic: entry.topic, schedule: entry.name, err },
        "a schedule failed and will be retried",
      );
    }
    this.#failures.set(entry, { error, retryMs: performance.now() + RETRY_MS });
  }
}
