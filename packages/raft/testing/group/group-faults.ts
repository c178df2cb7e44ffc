import { KNOWN_LEVEL } from "../../src/entry/level-payload.ts";
import { RaftError } from "../../src/errors.ts";
import type { EventQueue } from "../sim/runtime/event-queue.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";
import { GOOD_LINK, type SimNetwork } from "../sim/network/sim-network.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";
import type { GroupClients } from "./group-clients.ts";
import type { MemberChanges } from "./member-changes.ts";
import type { SimMember } from "./sim-member.ts";

export interface GroupFaultParts {
  readonly queue: EventQueue;
  readonly random: SimRandom;
  /** The generator for the faults that only mixed runs inject. */
  readonly mixRandom: SimRandom;
  readonly network: SimNetwork;
  readonly members: readonly SimMember[];
  readonly clients: GroupClients;
  readonly electionMs: number;
  /** Null if no membership changes or leadership transfers are requested. */
  readonly changes: MemberChanges | null;
  /** The size of the frequent jumps of all wall clocks, which age the sessions; 0 = none. */
  readonly jumpMs: number;
  /** Members are upgraded to the current feature level on restart, and one wall clock jumps. */
  readonly hasLevels: boolean;
  /** Members delete their data and rejoin. */
  readonly hasRemovals: boolean;
  /** The generator for corrupting snapshots; null = they stay intact. */
  readonly corruptionRandom: SimRandom | null;
}

const HOUR_MS = 3_600_000;
/** From the simulated present to the year 2099. */
const TO_2099_MS = 2_370_000_000_000;

/** Injects the crashes, stalls, partitions, disk failures and admin requests of one run. */
export class GroupFaults {
  readonly #parts: GroupFaultParts;
  #isCalm = false;
  #isNarrow = false;
  #failure: Error | null = null;
  crashes = 0;
  stalls = 0;
  removals = 0;
  rebuilds = 0;
  /** Groups that stopped because their log failed. */
  diskFailures = 0;

  constructor(parts: GroupFaultParts) {
    this.#parts = parts;
    if (parts.jumpMs > 0) {
      this.#jumpLater();
    }
  }

  /** Each entry ages a session by a limited time, so one large jump would expire none. */
  #jumpLater(): void {
    const { queue, members, electionMs, jumpMs } = this.#parts;
    queue.after(electionMs / 50, () => {
      if (!this.#isCalm) {
        members.forEach((member) => member.clock.jumpWall(jumpMs));
        this.#jumpLater();
      }
    });
  }

  /** Schedules faults at random intervals. */
  start(): void {
    const { queue, random, electionMs } = this.#parts;
    queue.after(random.between(0.2, 2) * electionMs, () => {
      if (!this.#isCalm) {
        if (!this.#strikeOtherwise()) {
          this.#strike();
        }
        this.#corruptSnapshots();
        this.start();
      }
    });
  }

  /** Restricts the faults to those that the run requires, so that others cannot prevent them. */
  narrow(): void {
    this.#isNarrow = true;
    this.#heal();
  }

  /** Stops injecting faults and ends the current ones. */
  stop(): void {
    this.#isCalm = true;
    if (this.#parts.hasLevels) {
      for (const member of this.#parts.members.filter(({ maxLevel }) => maxLevel < KNOWN_LEVEL)) {
        member.maxLevel = KNOWN_LEVEL;
        member.crash();
      }
    }
    this.#heal();
  }

  /** Throws any failure from the last step. Crashes a member whose log failed. */
  check(): void {
    const { members, changes } = this.#parts;
    const failure = this.#failure ?? changes?.failure ?? null;
    if (failure !== null) {
      throw failure;
    }
    for (const member of members) {
      const stopped = member.group?.stopped ?? null;
      if (member.wantsRebuild) {
        this.rebuilds++;
        member.removeData();
        this.#parts.queue.after(this.#parts.electionMs, () => this.revive(member));
      } else if (stopped !== null) {
        this.#stopped(member, stopped);
      }
    }
  }

  /** Resumes or restarts a member. Startup is asynchronous, and a failure in it fails the run. */
  revive(member: SimMember): void {
    if (member.isUp) {
      member.resume();
    } else {
      const { hasLevels, mixRandom } = this.#parts;
      if (hasLevels && mixRandom.chance(0.4)) {
        member.maxLevel = KNOWN_LEVEL;
      }
      member.start().catch((error: unknown) => {
        this.#noStart(member, error instanceof Error ? error : new Error(String(error)));
      });
    }
  }

  #heal(): void {
    const { network, members } = this.#parts;
    network.heal();
    network.setAllLinks(GOOD_LINK);
    for (const member of members) {
      member.storage.heal();
      this.revive(member);
    }
  }

  /** May inject one of the optional faults. Returns whether it did. */
  #strikeOtherwise(): boolean {
    const { mixRandom: random, members, changes, hasLevels, hasRemovals } = this.#parts;
    if (hasRemovals && random.chance(0.4)) {
      this.#remove(random.pick(members));
      return true;
    }
    if (hasLevels && random.chance(0.4)) {
      members[0]?.clock.jumpWall(random.pick([5 * HOUR_MS, -7 * HOUR_MS, TO_2099_MS, -TO_2099_MS]));
      return true;
    }
    if (changes !== null && random.chance(0.6)) {
      changes.strike();
      return true;
    }
    return false;
  }

  /** Deletes a member's data, but only if it is not a voter or a quorum of the others has lost no entries. */
  #remove(victim: SimMember): void {
    const { members, mixRandom, queue, electionMs } = this.#parts;
    const leader = members.find(({ group }) => group?.status().role === "leader");
    const { voters = [], nextVoters = [] } = leader?.group?.configuration ?? {};
    const halves = [voters, nextVoters].filter((half) => half.includes(victim.id));
    const isMissed = halves.some((half) => {
      const behind = half.filter(
        (id) => id === victim.id || members[id - 1]?.storage.isBehindRemoved === true,
      );
      return behind.length > (half.length - 1) / 2;
    });
    if (!victim.isUp || leader === undefined || isMissed) {
      return;
    }
    this.removals++;
    victim.removeData();
    queue.after(mixRandom.between(0, 2) * electionMs, () => this.revive(victim));
  }

  /** Corrupts a member's snapshots, except the newest, from which it restarts. It finds that by a scrub, or when it needs one. */
  #corruptSnapshots(): void {
    const { corruptionRandom: random, members } = this.#parts;
    if (random?.chance(0.4) === true) {
      const victim = random.pick(members);
      const metas = victim.snapshots?.intact.toSorted((a, b) => b.index - a.index) ?? [];
      metas.slice(1).forEach(({ id }) => victim.snapshots?.damage(id, 0));
      if (random.chance(0.5)) {
        victim.scrub();
      }
    }
  }

  #strike(): void {
    const { random, electionMs, members, clients, network, queue } = this.#parts;
    const id = random.chance(0.5) ? clients.leaderGuess : random.int(1, members.length);
    const victim = members[id - 1];
    const undoMs = random.between(0.1, 4) * electionMs;
    const others = members.map((member) => member.id).filter((other) => other !== id);
    if (victim === undefined || !victim.isUp) {
      return;
    }
    // Only a crash reliably makes a run restore a snapshot.
    switch (this.#isNarrow ? 0 : random.int(0, 4)) {
      case 0:
        this.crashes++;
        victim.crash();
        break;
      case 1:
        this.stalls++;
        victim.pause();
        break;
      case 2:
        network.cut([id], others);
        break;
      case 3:
        victim.storage.failNextSync();
        break;
      default:
        victim.storage.setSyncMaxMs(electionMs);
    }
    queue.after(undoMs, () => {
      if (!this.#isCalm) {
        network.heal();
        victim.storage.setSyncMaxMs(electionMs / 50);
        // The victim may still believe that it is the leader.
        clients.call(id, "read", 0);
        this.revive(victim);
        clients.call(id, "read", 0);
      }
    });
  }

  /** A disk failure during startup is allowed. Any other startup error fails the run. */
  #noStart(member: SimMember, error: Error): void {
    if (!("code" in error && error.code === "EIO")) {
      this.#failure ??= error;
      return;
    }
    this.diskFailures++;
    member.crash();
    const { queue, electionMs } = this.#parts;
    queue.after(electionMs, () => {
      if (!member.isUp) {
        this.revive(member);
      }
    });
  }

  /** A group may stop only because its log failed. Its process then exits. */
  #stopped(member: SimMember, reason: Error): void {
    const isDisk = reason instanceof RaftError && reason.code === "DT_RAFT_LOG_FAILED";
    ensure(isDisk, "stopped", () => `the group of node ${member.id} stopped: ${String(reason)}`);
    this.diskFailures++;
    member.crash();
    if (this.#isCalm) {
      this.revive(member);
    }
  }
}
