import type { KvClient } from "../client/kv-client.ts";
import type { KvHeader } from "../command/header.ts";
import { MAX_LEASES } from "../command/lease.ts";
import type { KvNode } from "../command/node-record.ts";
import { KvError } from "../errors.ts";
import { RECORD_TTL_MS } from "./instance-record.ts";
import {
  followersOf,
  isFollowing,
  listInstances,
  type ListedInstance,
} from "./listed-instances.ts";
import { ReleaseKeys } from "./release-keys.ts";
import { readChange, toRecord, type ReleaseChange } from "./release-records.ts";
import type { RunningInstance } from "./release-state.ts";
import { failRollout, nextWave, type RollingAssignment, type Rollout } from "./rollout.ts";

/** Every instance receives the problems with the assignment, so they are bounded. */
const MAX_PROBLEMS = 5;
const MAX_PROBLEM_CHARACTERS = 500;

/** What a driver has observed of one wave under one leader. Times are by its own clock. */
interface Observed {
  readonly revision: number;
  readonly term: number | null;
  readonly startMs: number;
  /** When each record was first seen with the release, by the record's lease and mod revision. */
  readonly sinceMs: Map<string, number>;
  readonly ids: Set<string>;
}

interface Member {
  readonly node: KvNode;
  readonly instance: RunningInstance;
}

/**
 * Advances the rolling release of a namespace. The progress is in the assignment and changes by compare-and-swap, so
 * any number of drivers can run, and any of them can stop. A new driver observes the current wave from the start.
 */
export class RolloutDriver {
  readonly #kv: KvClient;
  readonly #keys: ReleaseKeys;
  readonly #nowMs: () => number;
  #observed: Observed | null = null;

  constructor(kv: KvClient, namespace: string, nowMs: () => number = () => performance.now()) {
    this.#kv = kv;
    this.#keys = new ReleaseKeys(namespace);
    this.#nowMs = nowMs;
  }

  /** Checks the wave once, and then starts the next one or rolls back if that is due. Returns the latest change that it knows. */
  async step(): Promise<ReleaseChange | null> {
    try {
      return await this.#step();
    } catch (error) {
      // Instances cannot report during an outage, so that time must not count for or against them.
      this.#observed = null;
      throw error;
    }
  }

  async #step(): Promise<ReleaseChange | null> {
    const keys = this.#keys;
    let term: number | null = null;
    const node = await this.#kv.get(keys.current, { onHeader: (header) => (term = header.term) });
    const current = node === null ? null : readChange(keys.current, node);
    if (node === null || current?.rollout?.state !== "running") {
      return current;
    }
    const { rollout } = current;
    const revision = node.modRevision;
    if (this.#observed?.revision !== revision || this.#observed.term !== term) {
      const startMs = this.#nowMs();
      this.#observed = { revision, term, startMs, sinceMs: new Map(), ids: new Set() };
    }
    const observed = this.#observed;
    const listed = await listInstances(this.#kv, keys, node);
    const members = listed.filter(
      (each: ListedInstance): each is Member =>
        !(each.instance instanceof KvError) && each.instance.due === rollout.release,
    );
    const instances = members.map(({ instance }) => instance);
    const problems = problemsOf(rollout, instances, observed.ids, this.#nowMs() - observed.startMs);
    if (problems.length > 0) {
      return this.#commit(current, revision, failRollout(current, rollout, problems));
    }
    if (!(await this.#isHealthy(rollout, members, observed))) {
      return current;
    }
    const running = followersOf(listed.map(({ instance }) => instance));
    return this.#commit(current, revision, nextWave(keys.namespace, current, rollout, running));
  }

  /** The record of a crashed instance remains until it expires, so only a later renewal of its lease proves its health. */
  async #isHealthy(
    rollout: Rollout,
    members: readonly Member[],
    { sinceMs, term }: Observed,
  ): Promise<boolean> {
    const nowMs = this.#nowMs();
    const candidates = new Map<bigint, { readonly id: string; readonly ageMs: number }>();
    for (const { node, instance } of members) {
      if (node.lease !== undefined && isLoaded(instance)) {
        const name = `${node.lease} ${node.modRevision}`;
        sinceMs.set(name, sinceMs.get(name) ?? nowMs);
        const ageMs = nowMs - (sinceMs.get(name) ?? nowMs) - rollout.healthyMs;
        if (ageMs > 0) {
          candidates.set(node.lease, { id: instance.id, ageMs });
        }
      }
    }
    const leases = candidates.size < neededBy(rollout) ? [] : [...candidates.keys()];
    const healthy = new Set<string>();
    // A new leader resets all leases.
    let isSameLeader = true;
    const onHeader = (header: KvHeader): boolean => (isSameLeader &&= header.term === term);
    while (leases.length > 0) {
      for (const lease of await this.#kv.leases.list(leases.splice(0, MAX_LEASES), { onHeader })) {
        const candidate = candidates.get(lease.id);
        if (candidate !== undefined && lease.ttlMs - lease.remainingMs < candidate.ageMs) {
          healthy.add(candidate.id);
        }
      }
    }
    return isSameLeader && healthy.size >= neededBy(rollout);
  }

  async #commit(
    current: ReleaseChange,
    modRevision: number,
    next: RollingAssignment,
  ): Promise<ReleaseChange> {
    const { release, state, wave, waves, problems } = next.rollout as Rollout;
    const [kind, comment] = (
      {
        running: ["gray", `wave ${wave} of ${waves.length}`],
        done: ["promote", "all waves were healthy"],
        failed: ["rollback", `release ${release} failed in wave ${wave}: ${problems[0]}`],
      } as const
    )[state];
    const number = current.change + 1;
    const change = { ...current, ...next, change: number, kind, comment, timeMs: Date.now() };
    const value = toRecord(change);
    const { isSuccess } = await this.#kv.txn({
      compare: [{ key: this.#keys.current, modRevision }],
      success: [this.#keys.current, this.#keys.change(number)].map((key) => ({
        op: "put",
        key,
        value,
      })),
    });
    return isSuccess ? change : current;
  }
}

/** Returns why the wave has failed, or nothing. Adds the members to `seen`, which names those that disappear later. */
function problemsOf(
  rollout: Rollout,
  members: readonly RunningInstance[],
  seen: Set<string>,
  elapsedMs: number,
): string[] {
  const idsOf = (test: (each: RunningInstance) => boolean): Set<string> =>
    new Set(members.filter(test).map(({ id }) => id));
  const rejected = idsOf(({ status }) => status === "rejected");
  const alive = idsOf((each) => isFollowing(each) && !rejected.has(each.id));
  const loaded = idsOf(isLoaded);
  const needed = neededBy(rollout);
  alive.forEach((id) => seen.add(id));
  let problems: string[] = [];
  if (rejected.size > rollout.maxFailures || alive.size < needed) {
    problems = [
      ...members
        .filter(({ status }) => status === "rejected")
        .map(({ id, problem }) => `${id} rejected the release: ${problem}`),
      ...[...seen]
        .filter((id) => !alive.has(id) && !rejected.has(id))
        .map((id) => `${id} stopped or restarted`),
      `${alive.size} of ${rollout.instances} instances of the wave remain`,
    ];
  } else if (loaded.size < needed && elapsedMs > rollout.timeoutMs) {
    problems = [...alive]
      .filter((id) => !loaded.has(id))
      .map((id) => `${id} did not load the release in time`);
  } else if (elapsedMs > rollout.timeoutMs + rollout.healthyMs + 2 * RECORD_TTL_MS) {
    problems = ["the instances of the wave keep restarting"];
  }
  return problems
    .slice(0, MAX_PROBLEMS)
    .map((problem) => problem.slice(0, MAX_PROBLEM_CHARACTERS).toWellFormed());
}

function isLoaded(instance: RunningInstance): boolean {
  return instance.status === "current" && instance.isUnconfirmed !== true;
}

/** The number of healthy instances with which a wave passes. */
function neededBy({ instances, maxFailures }: Rollout): number {
  return Math.max(1, instances - maxFailures);
}
