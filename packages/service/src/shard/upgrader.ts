import type { LeaderTasks, LeaderTerm } from "@dt/cluster/internal";
import {
  CHECKED,
  EFFECTS,
  Fit,
  hasSame,
  isMethod,
  isMigration,
  migrationCapability,
} from "../replica/capabilities.ts";
import { DECLINED, encodeJson, EntryKind, failureOf, type Upgrade } from "../replica/entries.ts";
import { usesForeignKeys } from "../sqlite/sql-rules.ts";
import { SchemaLeader } from "./schema-leader.ts";
import type { ShardContext } from "./shard-context.ts";

/** How often a leader asks the members while its version differs from what is enabled. */
const POLL_MS = 1000;
/** A migration that failed is tried again after this time, because the data may have been corrected. */
const RETRY_MS = 30_000;
/** An operator sets a lower `maxLevel` to keep a downgrade to 0.3.0 possible, which checked inputs would prevent. */
const CHECKED_LEVEL = 4;

/** Enables the log format, the migrations and the methods of this version, each with an entry. Works only on the leader. */
export class Upgrader {
  /** Why the last attempt left something disabled. */
  obstacle = "";
  readonly tasks: LeaderTasks;
  readonly #context: ShardContext;
  readonly #migrate: (upgrade: Upgrade) => Promise<Buffer>;
  readonly #schemaLeader: SchemaLeader;
  #attempt: Promise<void> | null = null;
  #retryMs = -Infinity;
  /** Why the migrations failed when this node last ran them; null if they did not. */
  #failure: string | null = null;
  /** When to try the pending migrations on this replica again. */
  #rehearseMs = -Infinity;
  /** The last term in which an attempt has ended with this node as the leader. */
  #settledTerm = 0;

  /** `migrate` runs an upgrade on the current state, and logs it if it succeeds. */
  constructor(context: ShardContext, migrate: (upgrade: Upgrade) => Promise<Buffer>) {
    this.#context = context;
    this.#migrate = migrate;
    this.#schemaLeader = new SchemaLeader(context);
    this.tasks = context.leaderTasks("upgrade attempt failed");
    this.tasks.add((term) => this.#poll(term));
  }

  /** Whether this node leads, and has done what it can do in this term to match the state to its version. */
  get isSettled(): boolean {
    const { group } = this.#context;
    return this.#settledTerm === group.term && group.isLeader;
  }

  /** Makes an attempt, or joins the one in progress. Rejects with a `RaftError` such as DT_RAFT_NOT_LEADER. */
  settle(): Promise<void> {
    this.#attempt ??= this.#context
      .outsideCalls(() => this.#upgrade())
      .finally(() => (this.#attempt = null));
    return this.#attempt;
  }

  /**
   * Why this version's migrations keep a node with a database from being ready, or null. A follower runs them on its replica and undoes
   * them, so that a rolling deploy stops at its first node, while the old version still serves.
   */
  migrationProblem(): string | null {
    const context = this.#context;
    const { group, replica, logger } = context;
    const { progress, effects } = replica;
    // A new group enables its log format before it can try a migration.
    if (progress.isNew && !progress.hasEffects && replica.service.database !== undefined) {
      return "its migrations have not run";
    }
    const [upgrade] =
      progress.hasEffects && progress.fit === Fit.newer ? this.#split(progress.pending()) : [];
    if (upgrade === undefined || effects === null) {
      return null;
    }
    if (group.isLeader) {
      return this.#failure ?? "its migrations have not run";
    }
    if (context.nowMs() < this.#rehearseMs) {
      return this.#failure;
    }
    const hasRun = effects.prepare(group.timeMs(), upgrade.foreignKeys, (run) => {
      const failure = failureOf(
        Buffer.from(run({ name: "a migration", upgrade }, context.drawSeed()).outcome.result),
      );
      this.#failure = failure && `a migration failed with ${failure.join(": ")}`;
      this.#rehearseMs = failure === null ? Infinity : context.nowMs() + RETRY_MS;
      if (failure !== null) {
        const facts = { groupId: group.groupId, code: failure[0], reason: failure[1] };
        logger.error(facts, "a migration fails on this replica's data, so the node is not ready");
      }
    });
    return hasRun ? this.#failure : "its migrations have not been tried";
  }

  async #poll(term: LeaderTerm): Promise<void> {
    const { group, replica } = this.#context;
    do {
      if (replica.progress.fit === Fit.exact && replica.progress.pending().length === 0) {
        // Writes do not wait for this, because a member that is down would delay every failover.
        this.#settledTerm = group.term;
        await this.#schemaLeader.followMajority();
        return;
      }
      await this.settle();
    } while (await term.sleep(POLL_MS));
  }

  async #upgrade(): Promise<void> {
    const context = this.#context;
    const { group, replica } = context;
    const { progress } = replica;
    const { term } = group;
    await context.confirm();
    if (!progress.hasEffects && progress.pending().length > 0) {
      await this.#upgradeInputs();
    }
    if (progress.hasEffects) {
      await this.#upgradeEffects();
    }
    this.#settledTerm = term;
  }

  /** Every replica runs the user's code, so each change waits until all members have it. */
  async #upgradeInputs(): Promise<void> {
    const { group, replica } = this.#context;
    const { progress } = replica;
    await this.#schemaLeader.followMajority();
    const members = [...(await group.memberCapabilities())];
    // A new group does not wait for members that are down. An older one among them stops when it starts.
    const { isNew } = progress;
    const own = replica.stateMachine.replicaCapabilities ?? [];
    const lacking = (capability: string): number[] =>
      members
        .filter(([, names]) => !(names === null ? isNew : hasSame(names, own, capability)))
        .map(([nodeId]) => nodeId);
    const isShared = (capability: string): boolean => lacking(capability).length === 0;
    const isFormat = (capability: string): boolean =>
      capability === CHECKED || capability === EFFECTS;
    const pending = progress.pending();
    const base = pending.filter((each) => !isFormat(each) && !isMigration(each) && !isMethod(each));
    const mayDowngrade = (group.options.maxLevel ?? Infinity) < CHECKED_LEVEL;
    const formats = pending.filter(
      (each) => isFormat(each) && isShared(each) && !(each === CHECKED && mayDowngrade),
    );
    // The format has an entry of its own, so that a failing migration cannot hold it up.
    if (formats.length > 0 && base.every(isShared)) {
      await this.#enable([...base, ...formats]);
    }
    const rest = progress.pending().filter((each) => !isFormat(each));
    if (progress.hasEffects || this.#context.nowMs() < this.#retryMs) {
      return;
    }
    // A method may depend on any migration before it, and a migration on the earlier ones.
    const blocked = rest.findIndex((each) => !isShared(each) && !isMethod(each));
    this.obstacle = `upgrade or start node ${[...new Set(rest.flatMap(lacking))].join(", node ")}`;
    await this.#enable(rest.slice(0, blocked < 0 ? undefined : blocked).filter(isShared));
  }

  /** Only the leader runs the user's code. Methods are enabled so that new ones can wait for a migration that has not run. */
  async #upgradeEffects(): Promise<void> {
    const { progress } = this.#context.replica;
    if (progress.fit !== Fit.exact) {
      const migrations = await this.#schemaLeader.align(this.isSettled);
      if (this.#context.nowMs() >= this.#retryMs) {
        this.obstacle = "its migrations wait until a majority of the voters has them";
        await this.#enable(migrations);
      }
    }
    if (progress.fit === Fit.exact) {
      await this.#enable(progress.pending());
    }
  }

  /** Enables capabilities in their order. Stops at a migration that fails. */
  async #enable(capabilities: readonly string[]): Promise<void> {
    const context = this.#context;
    const { group, replica, logger } = context;
    const { groupId } = group;
    for (const upgrade of this.#split(capabilities)) {
      const { enables } = upgrade;
      const result = await (replica.progress.hasEffects || enables.some((each) => isMigration(each))
        ? this.#migrate(upgrade)
        : context.propose(EntryKind.upgrade, encodeJson(enables)));
      const failure = failureOf(result);
      if (result === DECLINED) {
        throw context.retry();
      }
      if (failure !== null) {
        this.obstacle = `a migration failed with ${failure.join(": ")}`;
        this.#failure = this.obstacle;
        this.#retryMs = context.nowMs() + RETRY_MS;
        logger.error({ groupId, code: failure[0], reason: failure[1] }, "migration failed");
        return;
      }
      logger.info({ groupId, enabled: enables }, "service upgraded");
    }
  }

  /** Migrations share an entry, unless one runs with foreign keys and the next without. */
  #split(capabilities: readonly string[]): Upgrade[] {
    const { service, progress, effects } = this.#context.replica;
    const upgrades: { enables: string[]; foreignKeys: boolean }[] = [];
    for (const capability of capabilities) {
      const migration = service.migrations.find(
        (each, at) => migrationCapability(each, at) === capability,
      );
      const last = upgrades.at(-1);
      const mayDiffer =
        migration !== undefined && effects !== null && (progress.isChecked || progress.hasEffects);
      const foreignKeys = mayDiffer
        ? usesForeignKeys(migration, progress.hasEffects)
        : (last?.foreignKeys ?? true);
      if (last?.foreignKeys === foreignKeys) {
        last.enables.push(capability);
      } else {
        upgrades.push({ enables: [capability], foreignKeys });
      }
    }
    return upgrades;
  }
}
