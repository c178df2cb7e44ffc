import { setTimeout as sleep } from "node:timers/promises";
import { connect, ConsumerGroups, type GroupConsumer, type ReceivedMessage } from "@dt/mq";
import type { SimRandom } from "@dt/raft/testing";
import type { Interval } from "../../checks/losses.ts";
import { CONFIG, COORDINATOR } from "../../cluster/groups.ts";
import type { Application } from "../application.ts";
import type { TopicHistory } from "./topic-history.ts";

/** The group had committed at least this offset by the end of the interval. */
interface Commit extends Interval {
  readonly partition: number;
  readonly offset: number;
}

/**
 * Members come, go and crash. The group must process every message, commit only what it has processed, and never return to an offset
 * before a confirmed commit. The result lists the violations.
 */
export async function consumerGroup(
  app: Application,
  random: SimRandom,
  history: TopicHistory,
  partitions: number,
): Promise<() => string[]> {
  const { cluster } = app;
  const { world, losses } = cluster;
  const { topic } = history;
  const from = random.pick(["earliest", "latest"] as const);
  const concurrency = random.pick([1, 1, 4]);
  const group = `group-from-${from}`;
  const deliveries = Array.from({ length: partitions }, (_, at) =>
    app.activity(`${group} in partition ${at}`, topic, COORDINATOR, CONFIG),
  );
  const processed = deliveries.map(() => new Set<number>());
  const commits: Commit[] = [];
  /** Positions that the group has shown to a call or a member. */
  const positions: (Commit & { readonly what: string })[] = [];
  /** By partition, the member that got it last. */
  const owners = new Map<number, string>();
  const problems: string[] = [];

  for (const name of ["member-1", "member-2"].slice(random.pick([0, 0, 1]))) {
    await app.client(name, async () => {
      const mq = await connect(cluster.endpoints, app.options(random));
      const join = (): GroupConsumer => {
        const id = `${name}/${world.nextId()}`;
        /** By partition, until its first message. */
        const assignedMs = new Map<number, number>();
        const member = mq.group(group, topic, {
          from,
          onError: app.onError,
          onAssigned(assigned) {
            for (const { partition } of assigned) {
              history.onAssigned(id, partition);
              assignedMs.set(partition, app.nowMs);
              owners.set(partition, id);
            }
          },
        });
        const handle = async (message: ReceivedMessage): Promise<void> => {
          const { partition, offset } = message;
          const startMs = assignedMs.get(partition);
          if (startMs !== undefined && assignedMs.delete(partition)) {
            positions.push({
              what: `${id} starts at`,
              partition,
              offset,
              startMs,
              endMs: app.nowMs,
            });
          }
          if (concurrency === 1) {
            history.onDelivered(id, message, message.text(), group);
          }
          await sleep(random.chance(0.03) ? 1200 : random.pick([0, 0, 20 * concurrency]));
          if (owners.get(partition) !== id && cluster.isCalmSince(app.nowMs - 1000)) {
            problems.push(
              `${id} processes partition ${partition}, which ${owners.get(partition)} has`,
            );
          }
          history.onProcessed(group, message.text());
          processed[partition]?.add(offset);
          Object.assign(deliveries[partition] ?? {}, { servedMs: app.nowMs });
        };
        void app.follow(topic, "DT_MQ_OFFSET_AHEAD", () => member.run(handle, { concurrency }));
        return member;
      };
      let member = join();
      app.repeat(1000, async () => {
        const before = member.positions();
        if (deliveries.some(({ servedMs }) => servedMs < 0)) {
          return;
        }
        if (random.chance(0.3)) {
          const { memberId } = member;
          const call = await app.call(null, () => member.commit());
          // A member that was evicted meanwhile has nothing to commit.
          if (
            call.result?.length === 0 &&
            member.memberId === memberId &&
            member.positions().length === before.length &&
            before.length > 0
          ) {
            world.reach("confirmed commit");
            commits.push(...before.map((position) => ({ ...position, ...call })));
          }
        } else if (random.chance(0.08)) {
          const call = await app.call(null, () => member.close());
          if (call.outcome === "ok" && cluster.isCalmSince(call.startMs)) {
            commits.push(...before.map((position) => ({ ...position, ...call })));
          }
          await sleep(random.int(0, 5000));
          member = join();
        }
      });
    });
    // A group that starts at the end has its position before the first message is sent.
    await world.waitFor(30_000, () => (owners.size > 0 ? [] : [name]));
    await world.sleep(500);
  }

  await app.client("group-monitor", async () => {
    const groups = new ConsumerGroups((await connect(cluster.endpoints, app.options(random))).raft);
    app.repeat(2500, async () => {
      const { result, startMs, endMs } = await app.call(null, () => groups.describe(group));
      for (const { partition, offset } of result?.partitions ?? []) {
        const commit = { partition, offset: offset ?? 0, startMs, endMs };
        commits.push(commit);
        positions.push({ ...commit, what: "the group reports" });
        const skipped = Array.from({ length: commit.offset }).findIndex(
          (_, at) => processed[partition]?.has(at) !== true,
        );
        if (skipped >= 0) {
          problems.push(
            `${group} has committed offset ${offset} of partition ${partition} before it processed ${skipped}`,
          );
        }
      }
    });
  });

  const undone = ({
    what,
    partition,
    offset,
    startMs,
    endMs,
  }: (typeof positions)[number]): string[] => {
    const commit = commits.find(
      (each) =>
        each.partition === partition &&
        each.endMs < startMs &&
        each.offset > offset &&
        ![topic, COORDINATOR].some((subject) =>
          losses.affects(subject, { startMs: each.startMs, endMs }),
        ),
    );
    return commit
      ? [
          `${what} offset ${offset} of partition ${partition} at ${Math.round(endMs)} ms, after the commit of ${commit.offset}`,
        ]
      : [];
  };
  return () => [...problems, ...positions.flatMap(undone)];
}
