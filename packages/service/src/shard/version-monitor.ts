import { SQLITE_VERSION } from "../replica/capabilities.ts";
import { type Blocked, VERIFIES_ROWS, type VersionGuard } from "../replica/version-guard.ts";
import type { ShardContext } from "./shard-context.ts";

/** How often a blocked replica asks the members. */
const POLL_MS = 200;
/** How often a leader with writes asks them. */
const REFRESH_MS = 2000;
/** The pause before a snapshot from a leader with another version. It doubles, because each one may help only briefly. */
const FIRST_PAUSE_MS = 1.5 * REFRESH_MS;
const LAST_PAUSE_MS = 600_000;

interface Member {
  readonly nodeId: number;
  /** Undefined if the member does not respond. */
  readonly version: string | undefined;
  readonly storedIndex: number;
  readonly verifies: boolean;
}

/** Compares the members' versions of SQLite, and decides how a blocked replica continues. */
export class VersionMonitor {
  readonly #context: ShardContext;
  readonly #guard: VersionGuard;
  /** The voters that run 0.6.0 with another version of SQLite, as of the last question. */
  #unguarded: number[] = [];
  #leadsSinceMs = 0;
  #refreshMs = 0;
  /** Set from a write until the question that follows it has its responses. */
  #cancelRefresh: (() => void) | null = null;
  #isPolling = false;
  #pauseMs = FIRST_PAUSE_MS;
  /** The blocked entry at the last poll, and when it was first seen. */
  #last: { readonly blocked: Blocked; readonly sinceMs: number; problem: string } | null = null;
  #waitsForDeploy = false;

  constructor(context: ShardContext, guard: VersionGuard) {
    this.#context = context;
    this.#guard = guard;
    context.replica.changeListeners.push(() => this.#refresh());
    guard.onBlocked = () => this.#pollAfter(0);
    this.#pollAfter(0);
  }

  /** The replica can catch up only when the leader runs this version too, so a rolling upgrade must not wait for it. */
  get waitsForDeploy(): boolean {
    return this.#waitsForDeploy && this.#guard.blocked !== null;
  }

  onLeading(term: number | null): void {
    this.#guard.isMixed = null;
    this.#guard.holdsWrites = term !== null && this.#unguarded.length > 0;
    this.#cancelRefresh?.();
    this.#cancelRefresh = null;
    this.#refreshMs = 0;
    this.#leadsSinceMs = this.#context.nowMs();
    this.#refresh();
  }

  #refresh(): void {
    const context = this.#context;
    if (this.#cancelRefresh === null && context.group.isLeader) {
      const ms = Math.max(0, this.#refreshMs - context.nowMs());
      this.#cancelRefresh = context.after(ms, () => void this.#lead());
    }
  }

  /** Asks the members, and transfers leadership to a voter that cannot verify this node's entries. Never rejects. */
  async #lead(): Promise<void> {
    const context = this.#context;
    const { group, logger } = context;
    const { groupId, term } = group;
    const guard = this.#guard;
    const members = await this.#ask();
    if (!group.isLeader || group.term !== term) {
      return;
    }
    // A member that is down may be the reason for the checksums.
    guard.isMixed = members.some(({ version }) =>
      version === undefined ? guard.needsChecksums : version !== guard.version,
    );
    guard.holdsWrites = this.#unguarded.length > 0;
    // The previous leader is probably stopping.
    const isRecent = context.nowMs() - this.#leadsSinceMs < group.options.electionTimeoutMaxMs;
    const to = this.#unguarded.find((id) => !isRecent || id !== group.previousLeaderId);
    if (to !== undefined) {
      logger.info(
        { groupId, to },
        "transferring leadership to a node with another version of SQLite",
      );
      await group.transferLeadership(to).catch((err: unknown) => {
        logger.warn({ groupId, to, err }, "leadership transfer failed");
      });
    } else if (guard.holdsWrites) {
      this.#cancelRefresh = context.after(POLL_MS, () => void this.#lead());
      return;
    }
    if (group.term === term) {
      guard.holdsWrites = false;
      this.#cancelRefresh = null;
      this.#refreshMs = context.nowMs() + REFRESH_MS;
    }
  }

  /** Never rejects. */
  async #ask(): Promise<Member[]> {
    const { group } = this.#context;
    const replies = await group.inspectMembers();
    const { voters, witnesses = [] } = group.configuration;
    const members = [...replies]
      .filter(([nodeId]) => !witnesses.includes(nodeId))
      .map(([nodeId, reply]) => ({
        nodeId,
        version: reply?.capabilities
          .find((each) => each.startsWith(SQLITE_VERSION))
          ?.slice(SQLITE_VERSION.length),
        storedIndex: reply?.storedIndex ?? 0,
        verifies: reply?.capabilities.includes(VERIFIES_ROWS) ?? true,
      }));
    this.#unguarded = members
      .filter(
        ({ nodeId, version, verifies }) =>
          !verifies && version !== this.#guard.version && voters.includes(nodeId),
      )
      .map(({ nodeId }) => nodeId);
    return members;
  }

  #pollAfter(ms: number): void {
    if (!this.#isPolling) {
      this.#isPolling = true;
      this.#context.after(ms, () => void this.#poll());
    }
  }

  async #poll(): Promise<void> {
    const { group } = this.#context;
    const { term } = group;
    const leaderId = group.leader()?.nodeId;
    const { blocked } = this.#guard;
    const members = await this.#ask();
    this.#isPolling = false;
    // A member that has restarted meanwhile would describe another process than the leader of this term.
    if (blocked !== null && blocked === this.#guard.blocked && term === group.term) {
      const leader = members.find(({ nodeId }) => nodeId === leaderId);
      this.#decide(blocked, members, leader);
    }
    if (this.#guard.blocked !== null) {
      this.#pollAfter(POLL_MS);
    }
  }

  #decide(blocked: Blocked, members: readonly Member[], leader: Member | undefined): void {
    const context = this.#context;
    const { group, replica } = context;
    const guard = this.#guard;
    const isSame = (member?: Member): boolean => member?.version === guard.version;
    const hasApplied = (member?: Member): boolean => (member?.storedIndex ?? 0) >= blocked.index;
    if (this.#last?.blocked !== blocked) {
      if (context.nowMs() - (this.#last?.sinceMs ?? 0) > 2 * LAST_PAUSE_MS) {
        this.#pauseMs = FIRST_PAUSE_MS;
      }
      this.#last = { blocked, sinceMs: context.nowMs(), problem: "" };
    }
    const waitedMs = context.nowMs() - this.#last.sinceMs;
    this.#waitsForDeploy = false;
    if (blocked.term === group.term && isSame(leader)) {
      guard.trust(blocked.term);
    } else if (members.length > 0 && members.every((each) => isSame(each) && !hasApplied(each))) {
      // No replica has the leader's result or can compute it, and all of them will compute the same.
      guard.trust(blocked.term);
    } else if (replica.service.ignoreDivergence === true && !members.some(hasApplied)) {
      this.#warn(
        "applying entries that no available member can verify, because of ignoreDivergence",
      );
      guard.trust(blocked.term);
    } else if (!hasApplied(leader)) {
      blocked.wantsSnapshot = false;
      const missing = members.filter((each) => !isSame(each)).map(({ nodeId }) => nodeId);
      if (!members.some(hasApplied) && waitedMs > group.options.electionTimeoutMaxMs) {
        this.#warn(
          `the replica cannot verify an entry, and waits for node ${missing.join(", node ")}; if its data is lost, restart with ignoreDivergence`,
        );
      }
    } else if (isSame(leader)) {
      blocked.wantsSnapshot = true;
    } else if (!blocked.wantsSnapshot) {
      // A leader of 0.6.0 adds no checksums, so the next entry would block the replica again.
      const mayFollow = blocked.version !== undefined;
      blocked.wantsSnapshot = mayFollow && waitedMs >= this.#pauseMs;
      this.#waitsForDeploy =
        !mayFollow || (!blocked.wantsSnapshot && this.#pauseMs > FIRST_PAUSE_MS);
      if (blocked.wantsSnapshot) {
        this.#pauseMs = Math.min(2 * this.#pauseMs, LAST_PAUSE_MS);
      } else if (this.#waitsForDeploy) {
        this.#warn(
          "the leader runs another version of SQLite, so this replica only stores the log; run one version of Node on all members",
        );
      }
    }
  }

  /** Logs each problem once per blocked entry. */
  #warn(problem: string): void {
    const { group, logger } = this.#context;
    const last = this.#last;
    if (last !== null && last.problem !== problem) {
      last.problem = problem;
      const { index, version: entryVersion } = last.blocked;
      const { version } = this.#guard;
      logger.warn({ groupId: group.groupId, index, version, entryVersion }, problem);
    }
  }
}
