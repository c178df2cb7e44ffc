import { asError } from "@dt/codec/internal";
import type { Configuration, GroupStatus, Member, RaftGroup, Logger } from "@dt/raft";
import { ServerError } from "../errors.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import type { MetadataSource } from "../metadata/local-metadata.ts";
import type { GroupRecords } from "./group-records.ts";
import type { HostedGroups } from "./hosted-groups.ts";
import { areSameNodes, nextMembers, nextWitness } from "./next-members.ts";
import { nextStep, type SeenEntry, type Step, type GroupRecord } from "./next-step.ts";

/** What a group is doing on a node. */
type GroupPhase = "starting" | "running" | "failed" | "removing" | "left" | "resting";

/** What could not be done. It is tried again when the entry has changed, or after some time. */
interface Failure {
  /** Of the entry. */
  readonly revision: number;
  readonly error: Error;
  readonly retryAtMs: number;
  readonly count: number;
}

/** Between tries, at most. */
const MAX_PAUSE_MS = 60_000;

/** The state of one group on this node. The group is in the cluster metadata, on disk, or both. */
class ReconciledGroup {
  readonly groupId: number;
  /** Null while there is nothing of it on the disk. */
  record: GroupRecord | null;
  /** Null while it does not run. */
  group: RaftGroup<never> | null = null;
  isLeading = false;
  /** A step is in flight. There is one at a time. */
  isBusy = false;
  /** Its members are being changed to these on the way to `wanted`. */
  change: { readonly wanted: readonly number[]; readonly abort: AbortController } | null = null;
  /** Why the replica does not match the cluster metadata. */
  problem: Error | null = null;
  /** Why the voters do not match the cluster metadata yet. */
  changeProblem: Error | null = null;
  failure: Failure | null = null;

  constructor(groupId: number, record: GroupRecord | null) {
    this.groupId = groupId;
    this.record = record;
  }

  /** The first try follows after `retryMs`, each further one after twice the time. */
  fail(revision: number, error: Error, retryMs: number): void {
    const count = this.failure?.revision === revision ? this.failure.count + 1 : 1;
    const pauseMs = Math.min(MAX_PAUSE_MS, retryMs * 2 ** (count - 1));
    this.failure = { revision, error, count, retryAtMs: performance.now() + pauseMs };
  }

  /** It failed with this entry, and it is too early to try it again. */
  isPausing(revision: number): boolean {
    return this.failure?.revision === revision && performance.now() < this.failure.retryAtMs;
  }

  phase(step: Step["kind"]): GroupPhase {
    if (step === "remove") {
      return "removing";
    }
    if (this.group !== null) {
      return "running";
    }
    if (this.failure !== null) {
      return "failed";
    }
    return this.record?.phase === "left" ? "left" : step === "rest" ? "resting" : "starting";
  }
}

export interface ReconcilerParts {
  readonly nodeId: number;
  readonly source: MetadataSource;
  readonly records: Pick<GroupRecords, "read" | "write" | "remove">;
  readonly hosted: Pick<HostedGroups, "open" | "update" | "stop" | "remove">;
  readonly logger: Logger;
  /** Milliseconds until something is tried again that failed or has to wait. Default 1000. */
  readonly retryMs?: number;
}

/** What a node says about a group. */
export interface GroupReport {
  readonly groupId: number;
  readonly kind: string;
  readonly incarnation: number;
  readonly phase: GroupPhase;
  /** Why the replica does not match the cluster metadata; null if it does. */
  readonly problem: Error | null;
  /** By its own log; empty where it does not run. */
  readonly voters: readonly number[];
  /** 0 for none that is known. */
  readonly leaderId: number;
  /** Null where it does not run. */
  readonly status: GroupStatus | null;
}

const RETRY_MS = 1000;
/** As the witness of a membership change, it removes the one that the group has. */
const NO_WITNESS = 0;

/**
 * Runs the groups that the cluster metadata assigns to this node. After every possible change it compares all replicas
 * with the metadata. Groups are reconciled independently, so one that hangs or fails delays no other. While the metadata
 * is unavailable, the node runs the groups that it ran before.
 */
export class GroupReconciler {
  readonly #parts: ReconcilerParts;
  readonly #groups = new Map<number, ReconciledGroup>();
  readonly #work = new Set<Promise<void>>();
  #isConfirming = false;
  /** The metadata was confirmed as current since the node started. Until then, a missing entry may still exist. */
  #hasConfirmed = false;
  #nextPass: NodeJS.Immediate | null = null;
  #timer: NodeJS.Timeout | null = null;
  #isClosed = false;

  constructor(parts: ReconcilerParts) {
    this.#parts = parts;
  }

  /** Reads what is here, and begins to run it. Rejects when the disk cannot be read. */
  async start(): Promise<void> {
    for (const [groupId, record] of await this.#parts.records.read()) {
      this.#groups.set(groupId, new ReconciledGroup(groupId, record));
    }
    this.#pass(false);
  }

  /** Call it when something may have changed, such as the groups in the cluster metadata. */
  look(): void {
    this.#nextPass ??= setImmediate(() => {
      this.#nextPass = null;
      this.#pass(false);
    });
  }

  /** The revision of the cluster metadata on this node. */
  get revision(): number {
    return this.#parts.source.revision;
  }

  /** The groups that are here, or should be. */
  reports(): GroupReport[] {
    const entries = this.#parts.source.entries();
    return [...this.#groups.values()].map((followed) => {
      const { groupId, record, problem, failure } = followed;
      const seen = entries.get(groupId)?.entry;
      const entry = record?.entry ?? (seen instanceof ServerError ? null : (seen ?? null));
      return {
        groupId,
        kind: entry?.kind ?? "",
        incarnation: entry?.incarnation ?? 0,
        phase: followed.phase(this.#stepOf(followed, entries.get(groupId) ?? null).kind),
        // Another node leads now, and says how its own change goes.
        problem: failure?.error ?? problem ?? (followed.isLeading ? followed.changeProblem : null),
        voters: followed.group === null ? [] : replicasOf(followed.group.configuration),
        leaderId: followed.group?.leader()?.nodeId ?? 0,
        status: followed.group?.status() ?? null,
      };
    });
  }

  /** Null for a group that does not run here. */
  running(groupId: number): RaftGroup<never> | null {
    return this.#groups.get(groupId)?.group ?? null;
  }

  /** Stops reconciling. The groups keep running. */
  stop(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer ?? undefined);
    clearImmediate(this.#nextPass ?? undefined);
  }

  /** Resolves when the steps that are in flight have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#work);
  }

  /** `isNewest` means that the metadata is confirmed as current. Only then may a new replica start here. */
  #pass(isNewest: boolean): void {
    if (this.#isClosed) {
      return;
    }
    const entries = this.#parts.source.entries();
    for (const [groupId, seen] of entries) {
      const isNew = !this.#groups.has(groupId);
      if (isNew && nextStep(groupId, this.#parts.nodeId, null, seen).kind !== "none") {
        this.#groups.set(groupId, new ReconciledGroup(groupId, null));
      }
    }
    let mustConfirm = false;
    for (const followed of this.#groups.values()) {
      if (!followed.isBusy) {
        const seen = entries.get(followed.groupId) ?? null;
        const step = this.#stepOf(followed, seen);
        const revision = seen?.revision ?? followed.record?.revision ?? 0;
        this.#note(followed, step);
        if (followed.isPausing(revision)) {
          this.#later();
        } else if (step.kind === "join" && !isNewest) {
          mustConfirm = true;
        } else {
          this.#follow(followed, step, revision);
        }
      }
    }
    if (mustConfirm || !this.#hasConfirmed) {
      this.#confirm();
    }
  }

  #stepOf({ groupId, record }: ReconciledGroup, seen: SeenEntry | null): Step {
    const isMissing = seen === null && !this.#hasConfirmed && record !== null;
    const before =
      isMissing && record.entry !== null
        ? { entry: record.entry, revision: record.revision }
        : null;
    return nextStep(groupId, this.#parts.nodeId, record, before ?? seen);
  }

  #note(followed: ReconciledGroup, step: Step): void {
    const problem = "problem" in step ? step.problem : null;
    if (problem !== null && problem.message !== followed.problem?.message) {
      const { groupId } = followed;
      this.#parts.logger.warn({ groupId, error: problem }, "a group does not follow the directory");
    }
    followed.problem = problem;
  }

  #confirm(): void {
    if (!this.#isConfirming) {
      this.#isConfirming = true;
      const end = (isNewest: boolean): void => {
        this.#isConfirming = false;
        if (isNewest) {
          this.#hasConfirmed = true;
          this.#pass(true);
        } else {
          this.#later();
        }
      };
      this.#parts.source.confirm(
        () => end(true),
        () => end(false),
      );
    }
  }

  /** Begins what there is to do about a group. */
  #follow(followed: ReconciledGroup, step: Step, revision: number): void {
    const { record, group, groupId } = followed;
    switch (step.kind) {
      case "none":
        this.#groups.delete(groupId);
        return;
      case "rest":
        return;
      case "join":
        this.#begin(followed, revision, () => this.#join(followed, step.entry, revision));
        return;
      case "remove":
        this.#begin(followed, revision, () => this.#remove(followed));
        return;
      case "leave":
      case "run":
        if (group === null) {
          this.#begin(followed, revision, () => this.#open(followed));
          return;
        }
        if (followed.isLeading && !("problem" in step && step.problem !== null)) {
          this.#changeMembers(followed, step.entry);
        }
        if (step.kind === "leave") {
          this.#leave(followed, revision);
        } else if (step.problem === null && revision > (record?.revision ?? 0)) {
          this.#begin(followed, revision, () => this.#update(followed, step.entry, revision));
        }
    }
  }

  /** One piece of work on a group. It never rejects. */
  #begin(followed: ReconciledGroup, revision: number, work: () => Promise<void>): void {
    followed.isBusy = true;
    const run = async (): Promise<void> => {
      try {
        await work();
        followed.failure = null;
      } catch (cause) {
        const error = asError(cause);
        this.#failed(followed, revision, error);
      }
      this.#work.delete(running);
      followed.isBusy = false;
      this.look();
    };
    const running = Promise.resolve().then(run);
    this.#work.add(running);
  }

  #failed(followed: ReconciledGroup, revision: number, error: Error): void {
    const { groupId, failure } = followed;
    if (!this.#isClosed && failure?.error.message !== error.message) {
      this.#parts.logger.error({ groupId, error }, "a group cannot follow the directory");
    }
    followed.fail(revision, error, this.#parts.retryMs ?? RETRY_MS);
  }

  async #join(followed: ReconciledGroup, entry: GroupEntry, revision: number): Promise<void> {
    const { groupId } = followed;
    // Where the members have changed since, the others add this node.
    const { founders = [], members } = entry;
    const isBootstrapping = areSameNodes(founders, members);
    const began = isBootstrapping ? founders.map((nodeId) => this.#memberOf(groupId, nodeId)) : [];
    const record = { entry, revision, phase: "here", began } as const;
    await this.#parts.records.write(groupId, record);
    followed.record = record;
    // The members agree on it without a word, and each leads as many of the partitions of a topic.
    const firstLeader = began[groupId % began.length]?.nodeId ?? null;
    await this.#open(followed, firstLeader);
  }

  /** `firstLeader`: as in `GroupStart`. */
  async #open(followed: ReconciledGroup, firstLeader: number | null = null): Promise<void> {
    const { groupId, record } = followed;
    if (record === null || record.entry === null) {
      return;
    }
    const start = { members: record.began, firstLeader };
    followed.group = await this.#parts.hosted.open(groupId, record.entry, start, {
      onLeading: (term) => {
        followed.isLeading = term !== null;
        this.look();
      },
      onFailed: (error) => {
        followed.group = null;
        this.#failed(followed, followed.record?.revision ?? 0, error);
        this.look();
      },
    });
    const { kind, incarnation } = record.entry;
    this.#parts.logger.info({ groupId, kind, incarnation }, "a group runs");
  }

  async #update(followed: ReconciledGroup, entry: GroupEntry, revision: number): Promise<void> {
    const { groupId, record } = followed;
    await this.#parts.hosted.update(groupId, entry);
    const next = { began: [], ...record, entry, revision, phase: "here" } as const;
    await this.#parts.records.write(groupId, next);
    followed.record = next;
  }

  async #remove(followed: ReconciledGroup): Promise<void> {
    const { groupId, record } = followed;
    const removing = { entry: null, revision: 0, began: [], ...record, phase: "removing" } as const;
    // From here on the replica never runs again, whatever the metadata says after a restart.
    await this.#parts.records.write(groupId, removing);
    followed.record = removing;
    await this.#parts.hosted.remove(groupId);
    await this.#parts.records.remove(groupId);
    followed.record = null;
    followed.group = null;
    followed.isLeading = false;
    this.#parts.logger.info({ groupId }, "a group was removed with its data");
  }

  /** Ends a group here when a voter has said that this node is no member any more, or when it never was one. */
  #leave(followed: ReconciledGroup, revision: number): void {
    const { group, groupId, record } = followed;
    const isMember =
      group?.configuration.members.length !== 0 && group?.status().isRemoved !== true;
    if (record === null || isMember) {
      this.#later();
      return;
    }
    this.#begin(followed, revision, async () => {
      const left = { ...record, phase: "left" } as const;
      await this.#parts.records.write(groupId, left);
      followed.record = left;
      await this.#parts.hosted.stop(groupId);
      followed.group = null;
      this.#parts.logger.info({ groupId }, "this node has left a group; its data stays");
    });
  }

  /** Takes the next step from the current voters to those in the cluster metadata. */
  #changeMembers(followed: ReconciledGroup, entry: GroupEntry): void {
    const { group, groupId } = followed;
    const { members, retiredWitness } = entry;
    const wanted = entry.witness ?? (retiredWitness === undefined ? undefined : NO_WITNESS);
    const witness = nextWitness(group?.configuration ?? {}, wanted);
    const next = group === null ? null : this.#nextReplicas(group.configuration, members, witness);
    if (followed.change !== null && !areSameNodes(followed.change.wanted, members)) {
      // One that is to come no more would never catch up.
      followed.change.abort.abort();
    }
    if (group === null || next === null || followed.change !== null) {
      followed.changeProblem = next === null ? null : followed.changeProblem;
      return;
    }
    const change = async (): Promise<void> => {
      const abort = new AbortController();
      followed.change = { wanted: members, abort };
      try {
        const known = group.configuration.members;
        const all = next.map((id) => this.#placeIn(known, id) ?? this.#memberOf(groupId, id));
        // One that has the address of another comes when that is gone: its disk was lost.
        const voters = all.filter((one) => !known.some((other) => sharesAddress(one, other)));
        // One change at a time: the witness is replaced after the replicas.
        const isThere = areSameNodes(replicasOf(group.configuration), members);
        const target = { voters, observers: [], ...(isThere ? { witness } : {}) };
        // An idle witness looks silent, so raft would reject leaving one replica with it. The leader calls on it when needed.
        const force = !isThere && next.length === 1 && isPair(group.configuration);
        await group.changeMembers(target, { force, mayReturn: true, signal: abort.signal });
        const ids = voters.map(({ nodeId }) => nodeId);
        this.#parts.logger.info({ groupId, voters: ids }, "the members of a group have changed");
        this.look();
      } catch (cause) {
        if (abort.signal.aborted) {
          this.look();
          return;
        }
        const error = asError(cause);
        if (!this.#isClosed && error.message !== followed.changeProblem?.message) {
          this.#parts.logger.warn({ groupId, error }, "the members of a group cannot be changed");
        }
        followed.changeProblem = error;
        this.#later();
      } finally {
        followed.change = null;
      }
    };
    void change();
  }

  /**
   * Also those that it has, when one of them has moved, or when a node follows that was to vote and is not wanted any more. Null
   * when there is nothing to change.
   */
  #nextReplicas(
    configuration: Configuration,
    wanted: readonly number[],
    witness: number | undefined,
  ): readonly number[] | null {
    const replicas = replicasOf(configuration);
    const { members } = configuration;
    const known = members.filter(({ nodeId }) => replicas.includes(nodeId));
    const hasMoved = known.some((member) => this.#placeIn(members, member.nodeId) !== member);
    const next = nextStepOf(configuration, wanted, witness, this.#parts.nodeId);
    return next ?? (hasMoved || configuration.observers.length > 0 ? replicas : null);
  }

  /**
   * Where the cluster says that a member of a group is. One that is on its way out may have left the cluster, and where one has
   * moved to may still be the address of another member: then it is where the group has it. Null for no member.
   */
  #placeIn(members: readonly Member[], id: number): Member | null {
    const known = members.find(({ nodeId }) => nodeId === id) ?? null;
    const place = this.#parts.source.member(id);
    const hasMoved =
      known !== null &&
      place !== null &&
      !isSameAddress(known, place) &&
      !members.some((other) => sharesAddress(place, other));
    return hasMoved ? place : known;
  }

  /** Throws DT_SERVER_GROUP_INVALID for a node that is not of this cluster. */
  #memberOf(groupId: number, nodeId: number): Member {
    const member = this.#parts.source.member(nodeId);
    if (member === null) {
      const problems = [`node ${nodeId} is no member of the cluster`];
      throw new ServerError({ code: "DT_SERVER_GROUP_INVALID", groupId, problems });
    }
    return member;
  }

  #later(): void {
    if (this.#timer === null && !this.#isClosed) {
      this.#timer = setTimeout(() => {
        this.#timer = null;
        this.look();
      }, this.#parts.retryMs ?? RETRY_MS);
      this.#timer.unref();
    }
  }
}

/** The replicas that it gets next: also those that it has, when only the witness is another one. */
function nextStepOf(
  configuration: Configuration,
  members: readonly number[],
  witness: number | undefined,
  leaderId: number,
): readonly number[] | null {
  const replicas = replicasOf(configuration);
  const { witnesses = [] } = configuration;
  const isOther =
    witness === NO_WITNESS
      ? witnesses.length > 0
      : witness !== undefined && !witnesses.includes(witness);
  return nextMembers(replicas, members, leaderId) ?? (isOther ? replicas : null);
}

/** Two replicas and a witness. */
function isPair(configuration: Configuration): boolean {
  return replicasOf(configuration).length === 2 && configuration.voters.length === 3;
}

/** Who votes and has the log. */
function replicasOf({ voters, witnesses = [] }: Configuration): readonly number[] {
  return voters.filter((id) => !witnesses.includes(id));
}

/** Two nodes of one address. */
function sharesAddress(one: Member, other: Member): boolean {
  return one.nodeId !== other.nodeId && isSameAddress(one, other);
}

function isSameAddress(one: Member, other: Member): boolean {
  return one.host === other.host && one.port === other.port;
}
