import { isJoint } from "../../src/core/membership/membership.ts";
import type { RaftGroup } from "../../src/node/raft-group.ts";
import { RaftError } from "../../src/errors.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";
import { simAddress } from "./sim-host.ts";
import type { SimMember } from "./sim-member.ts";

/** Requests random membership changes and leadership transfers, like a careless administrator. */
export class MemberChanges {
  readonly #members: readonly SimMember[];
  readonly #random: SimRandom;
  readonly #electionMs: number;
  readonly #mayReturn: boolean;
  /** Changes that completed and were acknowledged. */
  changes = 0;
  transfers = 0;
  /** An error other than a rejection. It fails the run. */
  failure: Error | null = null;

  constructor(
    members: readonly SimMember[],
    random: SimRandom,
    electionMs: number,
    mayReturn: boolean,
  ) {
    this.#members = members;
    this.#random = random;
    this.#electionMs = electionMs;
    this.#mayReturn = mayReturn;
  }

  strike(): void {
    const group = this.#members.find(({ group: each }) => each?.status().role === "leader")?.group;
    if (group === undefined || group === null) {
      return;
    }
    if (this.#random.chance(0.2)) {
      this.#watch(group.transferLeadership(), () => void this.transfers++);
    } else if (!isJoint(group.configuration)) {
      this.#change(group);
    }
  }

  /**
   * Changes the role of one or two nodes. Most demoted voters become observers, because removed
   * nodes may be unable to rejoin.
   */
  #change(group: RaftGroup<number>): void {
    const random = this.#random;
    const voters = new Set(group.configuration.voters);
    const observers = new Set(group.configuration.observers);
    for (let moves = random.int(1, 2); moves > 0; moves--) {
      const { id } = random.pick(this.#members);
      if (voters.delete(id)) {
        if (random.chance(0.85)) {
          observers.add(id);
        }
      } else if (observers.delete(id)) {
        voters.add(id);
      } else if (this.#mayReturn || !group.configuration.removed.includes(id)) {
        (random.chance(0.5) ? voters : observers).add(id);
      }
    }
    if (voters.size === 0) {
      return;
    }
    const target = {
      voters: [...voters].map(simAddress),
      observers: [...observers].map(simAddress),
    };
    const timeoutMs = 6 * this.#electionMs;
    const options = { timeoutMs, force: random.chance(0.1), mayReturn: this.#mayReturn };
    this.#watch(group.changeMembers(target, options), () => void this.changes++);
  }

  #watch(asked: Promise<unknown>, onDone: () => void): void {
    asked.then(onDone, (error: unknown) => {
      if (!(error instanceof RaftError)) {
        this.failure ??= error instanceof Error ? error : new Error(String(error));
      }
    });
  }
}
