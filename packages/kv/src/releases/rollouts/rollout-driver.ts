import type { KvClient } from "../../client/kv-client.ts";
import type { KvHeader } from "../../command/header.ts";
import { MAX_LEASES } from "../../command/lease.ts";
import type { KvNode } from "../../command/node-record.ts";
import { KvError } from "../../errors.ts";
import { RECORD_TTL_MS } from "../instances/instance-record.ts";
import {
  followersOf,
  isFollowing,
  listInstances,
  type ListedInstance,
} from "../instances/listed-instances.ts";
import { ReleaseKeys } from "../records/release-keys.ts";
import { readChange, toRecord, type ReleaseChange } from "../records/release-records.ts";
import type { RunningInstance } from "../records/release-state.ts";
import { failRollout, nextWave, type RollingAssignment, type Rollout } from "./rollout.ts";

/** Every instance receives the problems with the assignment, so they are bounded. */
const MAX_PROBLEMS = 5;
const MAX_PROBLEM_CHARACTERS = 500;
/** An instance that crashes and starts again this often in one wave is in a crash loop. */
const LOOP_RESTARTS = 2;
/** How long a standby leaves a due step to the leader. The leader may need one more lease renewal to see a wave as healthy. */
const STANDBY_MS = RECORD_TTL_MS / 2;
const STANDBY_ROLLBACK_MS = 5000;

/** What a driver has observed of one wave under one leader. Times are by its own clock. */
interface Observed {
  readonly revision: number;
  readonly term: number | null;
  readonly startMs: number;
  /** Since when a step has been due, or null. */
  dueMs: number | null;
  /** When each record was first seen with the release, by the record's lease and `timeMs`. */
  readonly sinceMs: Map<string, number>;
  /** The leases of each instance's records, and how many it had when it was first seen. Each process has its own lease. */
  readonly starts: Map<string, { readonly leases: Set<bigint>; readonly first: number }>;
  /** Whether each of those leases had missed a renewal when it was last seen. A process that closes revokes its lease before that. */
  readonly hasCrashed: Map<bigint, boolean>;
}

/** The IDs of a wave's instances, by their state. */
interface Census {
  readonly rejected: ReadonlySet<string>;
  readonly looping: ReadonlySet<string>;
  /** Neither of these, and still reporting. */
  readonly alive: ReadonlySet<string>;
  readonly loaded: ReadonlySet<string>;
  readonly gone: readonly string[];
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
  readonly #isStandby: boolean;
  #observed: Observed | null = null;

  /** A standby takes only the steps that the leader does not take, because the audit trail names the login that writes a step. */
  constructor(
    kv: KvClient,
    namespace: string,
    nowMs: () => number = () => performance.now(),
    isStandby: boolean = false,
  ) {
    this.#isStandby = isStandby;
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
      this.#observed = {
        revision,
        term,
        startMs,
        dueMs: null,
        sinceMs: new Map(),
        starts: new Map(),
        hasCrashed: new Map(),
      };
    }
    const observed = this.#observed;
    const listed = await listInstances(this.#kv, keys, node);
    const members = listed.filter(
      (each: ListedInstance): each is Member =>
        !(each.instance instanceof KvError) && each.instance.due === rollout.release,
    );
    const crowded = await this.#observeProcesses(members, observed);
    const census = takeCensus(members, observed);
    const running = followersOf(listed.map(({ instance }) => instance));
    const advance = (stopped?: number): RollingAssignment =>
      withTolerated(nextWave(keys.namespace, current, rollout, running, stopped), members, census);
    const problems = problemsOf(rollout, members, census, this.#nowMs() - observed.startMs);
    if (problems.length > 0) {
      const hasOthers = running.some(({ due }) => due !== rollout.release);
      const stopped = (rollout.stopped ?? 0) + Math.max(0, rollout.instances - census.alive.size);
      const next =
        hasOthers && lacksEvidence(rollout, census)
          ? advance(stopped)
          : failRollout(current, rollout, problems);
      return this.#commit(current, observed, next);
    }
    if (!(await this.#isHealthy(rollout, members, census, observed, crowded))) {
      observed.dueMs = null;
      return current;
    }
    return this.#commit(current, observed, advance());
  }

  /** Updates `starts` and `hasCrashed`. Returns the instances that may be in a crash loop, with the number of healthy processes that would disprove it. */
  async #observeProcesses(
    members: readonly Member[],
    observed: Observed,
  ): Promise<Map<string, number>> {
    const following = members.filter(({ instance }) => isFollowing(instance));
    const crowded = new Map<string, number>();
    const watched: bigint[] = [];
    for (const [id, records] of Map.groupBy(following, ({ instance }) => instance.id)) {
      const known = observed.starts.get(id) ?? { leases: new Set(), first: records.length };
      const leases = records.flatMap(({ node }) => node.lease ?? []);
      leases.forEach((lease) => known.leases.add(lease));
      observed.starts.set(id, known);
      watched.push(...(known.leases.size > known.first ? leases : []));
      if (leases.length >= known.first * (1 + LOOP_RESTARTS)) {
        crowded.set(id, leases.length - known.first * LOOP_RESTARTS + 1);
      }
    }
    while (watched.length > 0) {
      for (const { id, remainingMs } of await this.#kv.leases.list(watched.splice(0, MAX_LEASES))) {
        observed.hasCrashed.set(id, remainingMs < RECORD_TTL_MS / 2);
      }
    }
    return crowded;
  }

  /** The record of a crashed instance remains until it expires, so only a later renewal of its lease proves its health. */
  async #isHealthy(
    rollout: Rollout,
    members: readonly Member[],
    { rejected, looping }: Census,
    { sinceMs, term }: Observed,
    crowded: ReadonlyMap<string, number>,
  ): Promise<boolean> {
    const nowMs = this.#nowMs();
    const candidates = new Map<bigint, { readonly id: string; readonly ageMs: number }>();
    // An instance that has joined the wave later must not stand in for one of these.
    const suspects = new Set([...rejected, ...looping]);
    for (const { node, instance } of members) {
      const { id, health } = instance;
      if (node.lease !== undefined && isLoaded(instance) && !looping.has(id)) {
        const name = `${node.lease} ${instance.timeMs}`;
        sinceMs.set(name, sinceMs.get(name) ?? nowMs);
        const ageMs = nowMs - (sinceMs.get(name) ?? nowMs) - rollout.healthyMs;
        if (health === undefined && ageMs > 0) {
          candidates.set(node.lease, { id, ageMs });
        } else if (health === "failing" || ageMs > 0) {
          suspects.add(id);
        }
      } else if (health !== undefined) {
        suspects.add(id);
      }
    }
    const leases = candidates.size < neededBy(rollout) ? [] : [...candidates.keys()];
    const healthy = new Map<string, number>();
    // A new leader resets all leases.
    let isSameLeader = true;
    const onHeader = (header: KvHeader): boolean => (isSameLeader &&= header.term === term);
    while (leases.length > 0) {
      for (const lease of await this.#kv.leases.list(leases.splice(0, MAX_LEASES), { onHeader })) {
        const candidate = candidates.get(lease.id);
        if (candidate !== undefined && lease.ttlMs - lease.remainingMs < candidate.ageMs) {
          healthy.set(candidate.id, (healthy.get(candidate.id) ?? 0) + 1);
        }
      }
    }
    for (const [id, needed] of crowded) {
      if ((healthy.get(id) ?? 0) < needed) {
        suspects.add(id);
      }
    }
    const isTolerated = suspects.size <= toleratedBy(rollout);
    return isSameLeader && isTolerated && healthy.size >= neededBy(rollout);
  }

  async #commit(
    current: ReleaseChange,
    observed: Observed,
    next: RollingAssignment,
  ): Promise<ReleaseChange> {
    const { release, state, wave, waves, problems, tolerated } = next.rollout as Rollout;
    observed.dueMs ??= this.#nowMs();
    const standbyMs = state === "failed" ? STANDBY_ROLLBACK_MS : STANDBY_MS;
    if (this.#isStandby && this.#nowMs() - observed.dueMs < standbyMs) {
      return current;
    }
    const result =
      tolerated === undefined
        ? "all waves were healthy"
        : `all waves passed, with tolerated failures: ${tolerated.join("; ")}`;
    const [kind, comment] = (
      {
        running: ["gray", `wave ${wave} of ${waves.length}`],
        done: ["promote", result],
        failed: ["rollback", `release ${release} failed in wave ${wave}: ${problems[0]}`],
      } as const
    )[state];
    const number = current.change + 1;
    const by = state === "failed" && { author: "automatic", onBehalfOf: current.author };
    const change = {
      ...current,
      ...next,
      ...by,
      change: number,
      kind,
      comment,
      timeMs: Date.now(),
    };
    const value = toRecord(change);
    const { isSuccess } = await this.#kv.txn({
      compare: [{ key: this.#keys.current, modRevision: observed.revision }],
      success: [this.#keys.current, this.#keys.change(number)].map((key) => ({
        op: "put",
        key,
        value,
      })),
    });
    return isSuccess ? change : current;
  }
}

function takeCensus(members: readonly Member[], { starts, hasCrashed }: Observed): Census {
  const idsOf = (test: (each: RunningInstance) => boolean): Set<string> =>
    new Set(members.flatMap(({ instance }) => (test(instance) ? instance.id : [])));
  const rejected = idsOf(({ status }) => status === "rejected");
  const present = new Set(members.map(({ node }) => node.lease));
  const looping = idsOf(({ id }) => {
    const { leases, first } = starts.get(id) ?? { leases: new Set<bigint>(), first: 1 };
    // A process of the wave's start may close its settings when it fails. Once it has ended, every new one is a restart.
    const hasEnded = [...leases].slice(0, first).some((lease) => !present.has(lease));
    const crashes = [...leases].filter((lease) => hasEnded || hasCrashed.get(lease)).length;
    return Math.min(crashes, leases.size - first) >= first * LOOP_RESTARTS;
  });
  const alive = idsOf(
    (each) => isFollowing(each) && !rejected.has(each.id) && !looping.has(each.id),
  );
  const loaded = idsOf((each) => isLoaded(each) && alive.has(each.id));
  const gone = [...starts.keys()].filter(
    (id) => ![alive, rejected, looping].some((ids) => ids.has(id)),
  );
  return { rejected, looping, alive, loaded, gone };
}

/** Whether no instance speaks for or against the release, and `maxFailures` covers the whole wave. */
function lacksEvidence(rollout: Rollout, { rejected, looping, loaded }: Census): boolean {
  return (
    rejected.size + looping.size + loaded.size === 0 && rollout.instances <= toleratedBy(rollout)
  );
}

/** Returns why the wave cannot pass, or nothing. */
function problemsOf(
  rollout: Rollout,
  members: readonly Member[],
  census: Census,
  elapsedMs: number,
): string[] {
  const { rejected, looping, alive, loaded } = census;
  const needed = neededBy(rollout);
  let problems: string[] = [];
  const failed = new Set([...rejected, ...looping]).size;
  if (failed > toleratedBy(rollout) || alive.size < needed) {
    const total = Math.max(rollout.instances, alive.size + failed);
    const rule =
      total <= toleratedBy(rollout)
        ? "; a wave needs one healthy instance, however many failures are allowed"
        : "";
    problems = failuresOf(members, census).slice(0, MAX_PROBLEMS - 1);
    problems.push(`${alive.size} of ${total} instances of the wave remain${rule}`);
  } else if (loaded.size < needed && elapsedMs > rollout.timeoutMs) {
    problems = [...alive]
      .filter((id) => !loaded.has(id))
      .map((id) => `${id} did not load the release in time`);
  } else if (elapsedMs > rollout.timeoutMs + rollout.healthyMs + 2 * RECORD_TTL_MS) {
    problems = members
      .filter(({ instance }) => instance.health !== undefined)
      .map(({ instance }) => `${instance.id} did not pass its health check in time`);
    problems = problems.length > 0 ? problems : ["the instances of the wave keep restarting"];
  }
  return bounded(problems);
}

function failuresOf(members: readonly Member[], { looping, gone }: Census): string[] {
  return [
    ...members
      .filter(({ instance }) => instance.status === "rejected")
      .map(({ instance }) => `${instance.id} rejected the release: ${instance.problem}`),
    ...[...looping].map((id) => `${id} keeps restarting`),
    ...gone.map((id) => `${id} stopped or restarted`),
  ];
}

/** Adds the failures of a wave that ends. A late or unhealthy instance can still recover, so it counts only in the last wave. */
function withTolerated(
  next: RollingAssignment,
  members: readonly Member[],
  census: Census,
): RollingAssignment {
  const rollout = next.rollout as Rollout;
  const unproven = members.flatMap(({ instance: { id, health } }) => {
    if (rollout.state !== "done" || !census.alive.has(id)) {
      return [];
    }
    if (!census.loaded.has(id)) {
      return `${id} had not loaded the release`;
    }
    return health === "failing" ? `${id} failed its health check` : [];
  });
  const found = bounded([...failuresOf(members, census), ...unproven]);
  const tolerated = bounded([...new Set([...(rollout.tolerated ?? []), ...found])]);
  return rollout.maxFailures === 0 || tolerated.length === 0
    ? next
    : { ...next, rollout: { ...rollout, tolerated } };
}

function bounded(problems: readonly string[]): string[] {
  return problems
    .slice(0, MAX_PROBLEMS)
    .map((problem) => problem.slice(0, MAX_PROBLEM_CHARACTERS).toWellFormed());
}

function isLoaded(instance: RunningInstance): boolean {
  return instance.status === "current" && instance.isUnconfirmed !== true;
}

/** The number of instances that may still fail in the wave. */
function toleratedBy({ maxFailures, stopped = 0 }: Rollout): number {
  return maxFailures - stopped;
}

/** The number of healthy instances with which a wave passes. */
function neededBy(rollout: Rollout): number {
  return Math.max(1, rollout.instances - toleratedBy(rollout));
}
