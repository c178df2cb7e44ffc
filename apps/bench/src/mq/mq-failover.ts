import { RaftAdmin } from "@dt/raft";
import { DEFAULT_GROUP_OPTIONS } from "@dt/raft/internal";
import { ClusterAdmin } from "@dt/cluster";
import { TopicAdmin } from "@dt/mq/broker";
import { describeEnvironment, type Environment } from "../harness/environment.ts";
import { KvTarget, type KvTargetOptions } from "../kv-target.ts";
import { median } from "../harness/statistics.ts";
import { MqLoad, TOPIC } from "./mq-load.ts";
import { pause, poll } from "../harness/wait.ts";
import { warmUpWith, type WarmUp } from "../harness/rounds.ts";

export interface MqFailoverOptions extends WarmUp, KvTargetOptions {
  readonly replicas: number;
  readonly rounds: number;
  readonly messageSize: number;
  /** Transfers leadership instead of killing the leader. */
  readonly isPlanned: boolean;
}

export interface MqFailoverReport {
  readonly workload: "mq, the leader killed" | "mq, the leader hands over";
  readonly nodes: number;
  readonly replicas: number;
  /** The time from each kill until the next acknowledgement, or the longest wait for one during each transfer. */
  readonly pausesMs: readonly number[];
  readonly medianMs: number;
  readonly limitMs: number;
  readonly environment: Environment;
  /** Failed checks. Empty on success. */
  readonly problems: readonly string[];
}

const LIMIT_TIMEOUTS = 2;
const HANDOVER_LIMIT_MS = 1000;
const HEALTHY_TIMEOUT_MS = 120_000;
const POLL_MS = 50;

/** Repeatedly changes a partition's leader and measures how long sends are blocked. */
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
  await warmUpWith(options, 0, () => load.send(0));
  const pausesMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const leaderId = await waitUntilHealthy(target, groupId);
    await load.send(0);
    const pauseMs = isPlanned
      ? await transferLeadership(target, groupId, load)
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
    problems:
      late === 0 ? [] : [`sends were blocked for more than ${limitMs} ms in ${late} rounds`],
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

/** Transfers leadership while sending messages sequentially. Throws if a send fails. */
async function transferLeadership(
  { raft }: KvTarget,
  groupId: number,
  load: MqLoad,
): Promise<number> {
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

/** Waits until every group can tolerate a node failure. Resolves with the leader of this group. */
function waitUntilHealthy({ raft }: KvTarget, groupId: number): Promise<number> {
  const admin = new ClusterAdmin(raft);
  return poll<number>(HEALTHY_TIMEOUT_MS, POLL_MS, async () => {
    const { groups } = await admin.status().catch(() => ({ groups: [] }));
    const group = groups.find((each) => each.groupId === groupId);
    const isHealthy = groups.every(({ outlook }) => outlook.spare > 0);
    return group !== undefined && isHealthy
      ? group.leaderId
      : new Error(`group ${groupId} is not healthy after ${HEALTHY_TIMEOUT_MS} ms`);
  });
}

/** Retries, because a send during a failover may fail with an unknown outcome. */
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
