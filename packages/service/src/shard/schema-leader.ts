import { Fit, fitOf, isMigration, isSameCode } from "../replica/capabilities.ts";
import type { ShardContext } from "./shard-context.ts";

/** How long the leader avoids the node that it has replaced, which is probably stopping, and one to which a transfer has failed. */
const AVOID_MS = 10_000;
/** Writes wait during a transfer, so a leader that serves skips a voter that lags by more entries. */
const MAX_LAG = 10_000;

/**
 * How well a voter would lead. A canary has pending migrations that a majority lacks. It ranks below older code, which must
 * tolerate the schema.
 */
const Rank = { canary: 0, older: 1, canMigrate: 2, exact: 3 } as const;

interface Ranking {
  readonly own: number;
  /** The voters with a higher rank, best first. */
  readonly better: readonly { readonly id: number }[];
  readonly hasHeardEnough: boolean;
  /** This node's pending migrations. */
  readonly pending: string[];
}

/**
 * Chooses the leader during a deploy. With a database, the voter whose code has exactly the applied migrations should lead. With logged
 * inputs, a voter with the majority's code should lead.
 */
export class SchemaLeader {
  readonly #context: ShardContext;
  readonly #avoidedUntilMs = new Map<number, number>();
  #term = 0;

  constructor(context: ShardContext) {
    this.#context = context;
  }

  /**
   * Transfers leadership to a voter whose code fits better, and then rejects with DT_RAFT_NOT_LEADER. Otherwise this node may serve.
   * Resolves with its pending migrations if a majority has them. `isServing` is false until the first attempt of a term has ended.
   */
  async align(isServing: boolean): Promise<string[]> {
    const context = this.#context;
    const { group, logger } = context;
    this.#avoidPreviousLeader();
    const { own, better, hasHeardEnough, pending } = this.#rank(await group.memberCapabilities());
    // The methods of a canary must not run before its migrations, and those would prevent its withdrawal.
    const mustLeave = own === Rank.canary && better.length > 0 && !isServing;
    for (const { id } of better) {
      if (mustLeave || this.#mayTake(id, isServing)) {
        await this.#transfer(id);
      }
    }
    if (mustLeave || (!isServing && !hasHeardEnough)) {
      throw context.retry();
    }
    if (own === Rank.older && !isServing) {
      const { groupId } = group;
      logger.error(
        { groupId },
        "no available voter has all applied migrations, so older code serves the newer schema",
      );
    }
    return own === Rank.canMigrate ? pending : [];
  }

  /**
   * Transfers leadership if a majority runs other code, and then rejects with DT_RAFT_NOT_LEADER. A strict replica stops when its
   * result differs from the leader's, so a changed write on the leader would stop that majority. A voter that is down counts with its
   * last known code, because its crash has usually caused this election.
   */
  async followMajority(): Promise<void> {
    const { group, replica, lastCode } = this.#context;
    if (!replica.needsMajorityCode) {
      return;
    }
    const members = await this.#context.askMembers();
    const { voters, witnesses = [] } = group.configuration;
    const others = voters.flatMap((id) => {
      const code = witnesses.includes(id) ? null : (lastCode.get(id) ?? null);
      return code === null || isSameCode(code, replica.code) ? [] : { id, code };
    });
    for (const { id, code } of others) {
      const count = others.filter((other) => isSameCode(other.code, code)).length;
      // The previous leader is probably stopping.
      const isAvailable = members.get(id) !== null && id !== group.previousLeaderId;
      if (2 * count > voters.length && isAvailable && this.#mayTake(id, true)) {
        await this.#transfer(id);
      }
    }
  }

  #avoidPreviousLeader(): void {
    const context = this.#context;
    const { group } = context;
    if (this.#term !== group.term) {
      this.#term = group.term;
      this.#avoidedUntilMs.set(group.previousLeaderId, context.nowMs() + AVOID_MS);
    }
  }

  #rank(members: ReadonlyMap<number, readonly string[] | null>): Ranking {
    const { group, replica } = this.#context;
    const { progress } = replica;
    const { voters, witnesses = [] } = group.configuration;
    const replicas = voters.filter((id) => !witnesses.includes(id));
    const responses = replicas.flatMap((id) => {
      const capabilities = members.get(id) ?? null;
      return capabilities === null ? [] : { id, capabilities };
    });
    // A group with a witness continues with one replica.
    const isMajority = (count: number): boolean => 2 * (count + witnesses.length) > voters.length;
    const isShared = (migration: string): boolean =>
      isMajority(responses.filter(({ capabilities }) => capabilities.includes(migration)).length);
    const pendingOf = (capabilities: readonly string[]): string[] =>
      capabilities.filter((each) => isMigration(each) && !progress.enabled.has(each));
    const rankOf = (capabilities: readonly string[]): number => {
      const fit = fitOf(capabilities, progress.enabled);
      if (fit !== Fit.newer) {
        return fit === Fit.exact ? Rank.exact : Rank.older;
      }
      return pendingOf(capabilities).every(isShared) ? Rank.canMigrate : Rank.canary;
    };
    const own = rankOf(progress.capabilities);
    const better = responses
      .map(({ id, capabilities }) => ({ id, rank: rankOf(capabilities) }))
      .filter(({ rank }) => rank > own)
      .toSorted((a, b) => b.rank - a.rank);
    // A voter that is restarting may fit better, or complete the majority for a canary's migrations.
    const hasHeardEnough =
      own === Rank.canary ? responses.length === replicas.length : isMajority(responses.length);
    return { own, better, hasHeardEnough, pending: pendingOf(progress.capabilities) };
  }

  #mayTake(id: number, isServing: boolean): boolean {
    const { commitIndex, progress } = this.#context.group.status();
    const matchIndex = progress.find(({ nodeId }) => nodeId === id)?.matchIndex ?? 0;
    const isLagging = isServing && commitIndex - matchIndex > MAX_LAG;
    return !isLagging && this.#context.nowMs() >= (this.#avoidedUntilMs.get(id) ?? -Infinity);
  }

  /** Rejects with DT_RAFT_NOT_LEADER unless this node still leads. */
  async #transfer(to: number): Promise<void> {
    const context = this.#context;
    const { group, logger } = context;
    const { groupId, term } = group;
    logger.info({ groupId, to }, "transferring leadership to a node whose code fits better");
    await group.transferLeadership(to).catch((err: unknown) => {
      this.#avoidedUntilMs.set(to, context.nowMs() + AVOID_MS);
      logger.info({ groupId, to, err }, "leadership transfer failed");
    });
    if (!group.isLeader || group.term !== term) {
      throw context.retry();
    }
  }
}
