import { FIRST_INCARNATION } from "../core/log/log-state.ts";
import type { NodeId } from "../core/message.ts";
import { Role } from "../core/output.ts";
import type { RaftCore } from "../core/raft-core.ts";
import type { InspectReply, InspectRequest } from "../gen/raft.ts";
import type { BaseGroupConfig, GroupDeps } from "./group-config.ts";
import type { ApplyStage } from "./pipeline/apply-stage.ts";
import type { ReplicaIntegrity } from "./recovery/replica-integrity.ts";
import type { StateMachine } from "./state-machine.ts";
import type { MachineTasks } from "./store/machine-tasks.ts";

const DIGEST_EVERY_MS = 10_000;
/** A leader starts the work that it has announced within this time. */
const START_MS = 5000;

type Question = Partial<Omit<InspectRequest, "incarnation">>;

export interface InspectorParts {
  readonly config: Pick<BaseGroupConfig<never>, "groupId" | "nodeId" | "incarnation"> & {
    readonly stateMachine: Pick<
      StateMachine,
      | "replicaCapabilities"
      | "replicaDigest"
      | "replicaDigestEveryMs"
      | "discardsDigests"
      | "onOutvoted"
      | "outvotedIndex"
    >;
  };
  readonly deps: GroupDeps;
  readonly core: RaftCore;
  readonly applies: Pick<ApplyStage<never>, "appliedIndex" | "readableIndex" | "holdIndex">;
  readonly integrity: ReplicaIntegrity;
  readonly tasks: MachineTasks | null;
}

/**
 * Asks the members of a group about their state machines, and responds to them. Nothing is written to the log. For a comparison,
 * the leader names its last entry, and each replica ends a batch there to take its digest.
 */
export class ReplicaInspector {
  readonly #parts: InspectorParts;
  #divergedIndex = 0;
  /** When the leader announced long work; null if it has been heard since. */
  #announcedMs: number | null = null;
  /** Receives the digest at `applies.holdIndex`. */
  #onDigest: ((digest: Promise<string | undefined> | undefined) => void) | null = null;
  /** The last index at which all members were compared. */
  #comparedIndex = 0;
  #nextMs = 0;

  constructor(parts: InspectorParts) {
    this.#parts = parts;
  }

  /** See `GroupStatus.divergedIndex`. */
  get divergedIndex(): number {
    return this.#divergedIndex || (this.#parts.config.stateMachine.outvotedIndex ?? 0);
  }

  /** Resolves with the response of each member, or null for one that is unavailable. */
  async askAll(
    question: Question,
    isAsked: (id: NodeId) => boolean = () => true,
  ): Promise<Map<NodeId, InspectReply | null>> {
    const members = this.#parts.core.configuration.members.filter(({ nodeId }) => isAsked(nodeId));
    const ask = async (id: NodeId) => [id, await this.ask(id, question)] as const;
    return new Map(await Promise.all(members.map(({ nodeId }) => ask(nodeId))));
  }

  /** See `RaftGroup.postponeElections`. */
  async postponeElections(ms: number): Promise<void> {
    const { role, term } = this.#parts.core;
    if (role === Role.leader) {
      await this.askAll({ busyMs: Math.ceil(ms), busyTerm: term });
    }
  }

  /** Never rejects. */
  async respond(question: Question): Promise<InspectReply> {
    const { config, core, deps } = this.#parts;
    const { digestIndex = 0, divergedIndex, isOutvoted, busyMs, busyTerm } = question;
    if (divergedIndex !== undefined) {
      this.#report(divergedIndex);
      if (isOutvoted === true) {
        config.stateMachine.onOutvoted?.(divergedIndex);
      }
    }
    if (busyMs !== undefined && busyTerm === core.term) {
      this.#announcedMs = deps.clock.nowMs();
      core.postponeElection(this.#announcedMs + busyMs);
    }
    return {
      capabilities: [...(config.stateMachine.replicaCapabilities ?? [])],
      digest: digestIndex === 0 ? undefined : await this.#digestAt(digestIndex),
      isDiverged: this.divergedIndex > 0,
      lack: this.#parts.integrity.lack(),
      storedIndex: Math.min(core.appliedIndex, core.durableIndex),
    };
  }

  /** A leader that is only busy still accepts connections. */
  onRefused(peer: NodeId): void {
    const { core } = this.#parts;
    if (peer === core.leaderId) {
      core.postponeElection(0);
    }
  }

  /** Starts a comparison if one is due. */
  onTick(): void {
    const { config, core, deps } = this.#parts;
    const { stateMachine } = config;
    if (this.#announcedMs !== null) {
      this.#shortenPostponement(this.#announcedMs);
    }
    if (stateMachine.replicaDigest === undefined || core.role !== Role.leader) {
      return;
    }
    const nowMs = deps.clock.nowMs();
    if (nowMs >= this.#nextMs && core.lastIndex > this.#comparedIndex) {
      this.#nextMs = nowMs + (stateMachine.replicaDigestEveryMs ?? DIGEST_EVERY_MS);
      void this.#compare(core.lastIndex);
    }
  }

  /** Takes the requested digest if the state machine has reached its entry. */
  afterApply(): void {
    const { applies } = this.#parts;
    if (applies.appliedIndex >= applies.holdIndex) {
      this.#release(applies.readableIndex === applies.holdIndex ? this.#digest() : undefined);
    }
  }

  close(): void {
    this.#release(undefined);
  }

  ask(id: NodeId, question: Question): Promise<InspectReply | null> | null {
    const { config, deps } = this.#parts;
    const { groupId, nodeId, incarnation = FIRST_INCARNATION } = config;
    return id === nodeId
      ? this.respond(question)
      : (deps.transport.inspect?.(groupId, id, { incarnation, digestIndex: 0, ...question }) ??
          null);
  }

  /**
   * A leader that is heard again has done its work once, and needs about as long to apply it. The message that ends the period
   * may be lost.
   */
  #shortenPostponement(atMs: number): void {
    const { core } = this.#parts;
    const busyMs = core.heardLeaderMs - atMs;
    if (busyMs > START_MS) {
      this.#announcedMs = null;
      core.postponeElection(Math.min(core.postponedUntilMs, core.heardLeaderMs + 2 * busyMs));
    }
  }

  /** A replica has diverged if so many voters differ from it that no majority can have its digest. */
  async #compare(index: number): Promise<void> {
    const { voters, witnesses = [] } = this.#parts.core.configuration;
    const replicas = voters.filter((id) => !witnesses.includes(id));
    const majority = Math.floor(replicas.length / 2) + 1;
    const replies = await this.askAll({ digestIndex: index });
    const all = [...replies.values()].flatMap((reply) => reply?.digest ?? []);
    if (this.#parts.config.stateMachine.discardsDigests?.(all) === true) {
      return;
    }
    const digests = replicas.flatMap((id) => replies.get(id)?.digest ?? []);
    const countOf = (digest: string): number => digests.filter((each) => each === digest).length;
    const hasMajority = digests.some((digest) => countOf(digest) >= majority);
    let isComplete = true;
    for (const [id, reply] of replies) {
      if (reply?.digest === undefined) {
        isComplete = false;
        continue;
      }
      const equal = countOf(reply.digest);
      const differs = digests.length - equal > replicas.length - majority;
      if (differs || (reply.isDiverged && equal >= majority)) {
        const isOutvoted = differs && hasMajority;
        const confirmed = await this.ask(id, { divergedIndex: differs ? index : 0, isOutvoted });
        isComplete &&= confirmed !== null;
      }
    }
    if (isComplete) {
      this.#comparedIndex = index;
    }
  }

  #report(index: number): void {
    const { config, deps } = this.#parts;
    const { groupId, nodeId } = config;
    if (index > 0 && this.#divergedIndex === 0) {
      this.#divergedIndex = index;
      deps.logger.error({ groupId, nodeId, index }, "replica differs from the majority");
    } else if (index === 0 && this.#divergedIndex > 0) {
      this.#divergedIndex = 0;
      deps.logger.info({ groupId, nodeId }, "replica matches the majority again");
    }
  }

  #digestAt(index: number): Promise<string | undefined> {
    this.#release(undefined);
    return new Promise((resolve) => {
      this.#onDigest = resolve;
      this.#parts.applies.holdIndex = index;
      this.afterApply();
    });
  }

  #release(digest: Promise<string | undefined> | undefined): void {
    this.#parts.applies.holdIndex = Infinity;
    this.#onDigest?.(digest);
    this.#onDigest = null;
  }

  /** Starts before the next batch: a synchronous state machine is called at once, and any other in the next task. */
  async #digest(): Promise<string | undefined> {
    const { applies, config, deps, tasks } = this.#parts;
    const index = applies.appliedIndex;
    // An earlier task may be a restore.
    if (tasks?.isBusy === true) {
      return undefined;
    }
    const take = async (): Promise<string | undefined> => {
      try {
        return await config.stateMachine.replicaDigest?.();
      } catch (err) {
        deps.logger.warn({ groupId: config.groupId, index, err }, "failed to take a digest");
        return undefined;
      }
    };
    // A task rejects only if the group has stopped.
    return tasks === null ? take() : tasks.run("digest", take).catch(() => undefined);
  }
}
