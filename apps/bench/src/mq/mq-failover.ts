import { DEFAULT_GROUP_OPTIONS, RaftAdmin } from "@dt/raft";
import { ClusterAdmin, TopicAdmin } from "@dt/server";
import { describeEnvironment, type Environment } from "../harness/environment.ts";
import { KvTarget, type KvTargetOptions } from "../kv-target.ts";
import { median } from "../harness/statistics.ts";
import { MqLoad, TOPIC } from "./mq-load.ts";
import { pause, poll } from "../harness/wait.ts";

export interface MqFailoverOptions extends KvTargetOptions {
  readonly replicas: number;
  readonly rounds: number;
  readonly messageSize: number;
  /** The leader hands over in time, instead of being killed. */
  readonly isPlanned: boolean;
}

export interface MqFailoverReport {
  readonly workload: "mq, the leader killed" | "mq, the leader hands over";
  readonly nodes: number;
  readonly replicas: number;
  /** From each kill until a message was acknowledged again; the longest wait for one during each handover. */
  readonly pausesMs: readonly number[];
  readonly medianMs: number;
  readonly limitMs: number;
  readonly environment: Environment;
  /** What must not be; empty when all is well. */
  readonly problems: readonly string[];
}

const LIMIT_TIMEOUTS = 2;
const HANDOVER_LIMIT_MS = 1000;
const HEALTHY_TIMEOUT_MS = 120_000;
const POLL_MS = 50;

/** Takes the lead of a partition from the node that has it, again and again, and times how long nobody can send. */
export async function runMqFailover(options: MqFailoverOptions): Promise<MqFailoverReport> {
  const { nodes, replicas, rounds, messageSize, isPlanned } = options;
  const limitMs = isPlanned
    ? HANDOVER_LIMIT_MS
    : LIMIT_TIMEOUTS * DEFAULT_GROUP_OPTIONS.electionTimeoutMaxMs;
  await using target = await KvTarget.open({ ...options, endpoints: "" });
  const topics = new TopicAdmin(target.raft, { timeoutMs: 60_000 });
  const { groups } = await topics.create({ name: TOPIC, replicas });
  const [groupId = 0] = groups;
  const load = new MqLoad(target.raft, messageSize, 1);
  const pausesMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const leaderId = await waitUntilHealthy(target, groupId);
    await load.send(0);
    const pauseMs = isPlanned
      ? await handOver(target, groupId, load)
      : await killLeader(target, leaderId, load);
    pausesMs.push(Math.round(pauseMs));
  }
  await load.close();
  const late = pausesMs.filter((ms) => ms > limitMs).length;
  return {
    workload: isPlanned ? "mq, the leader hands over" : "mq, the leader killed",
    nodes,
    replicas,
    pausesMs,
    medianMs: median(pausesMs),
    limitMs,
    environment: describeEnvironment("fsync"),
    problems: late === 0 ? [] : [`${late} times nobody could send for more than ${limitMs} ms`],
  };
}

async function killLeader(target: KvTarget, leaderId: number, load: MqLoad): Promise<number> {
  const leader = target.cluster?.node(leaderId);
  await leader?.kill("SIGKILL");
  const startMs = performance.now();
  await sendUntilAcknowledged(load);
  const pauseMs = performance.now() - startMs;
  await leader?.start();
  return pauseMs;
}

/** Sends one message after the other meanwhile; throws when one fails. */
async function handOver({ raft }: KvTarget, groupId: number, load: MqLoad): Promise<number> {
  let isOver = false;
  const transfer = new RaftAdmin(raft, groupId).transferLeadership().finally(() => {
    isOver = true;
  });
  let longestMs = 0;
  do {
    const startMs = performance.now();
    await load.send(0);
    longestMs = Math.max(longestMs, performance.now() - startMs);
  } while (!isOver);
  await transfer;
  return longestMs;
}

/** Waits until one more node of the group may fail. */
function waitUntilHealthy({ raft }: KvTarget, groupId: number): Promise<number> {
  const admin = new ClusterAdmin(raft);
  return poll<number>(HEALTHY_TIMEOUT_MS, POLL_MS, async () => {
    const { groups } = await admin.look().catch(() => ({ groups: [] }));
    const group = groups.find((each) => each.groupId === groupId);
    const isHealthy = groups.every(({ outlook }) => outlook.spare > 0);
    return group !== undefined && isHealthy
      ? group.leaderId
      : new Error(`group ${groupId} has not enough nodes after ${HEALTHY_TIMEOUT_MS} ms`);
  });
}

/** What was under way may be refused with an outcome that nobody knows. */
async function sendUntilAcknowledged(load: MqLoad): Promise<void> {
  for (;;) {
    try {
      await load.send(0);
      return;
    } catch {
      await pause(1);
    }
  }
}
