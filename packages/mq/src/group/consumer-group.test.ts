import { SimRandom } from "@dt/raft/testing";
import { expect, it } from "vitest";
import type { PartitionName } from "./assign.ts";
import { ConsumerGroup } from "./consumer-group.ts";

const TOPICS = ["a", "b", "c"] as const;
const STEPS = 300;

/** Members that receive their assignments late, as over a network. Each reads its last known assignment. */
class Members {
  readonly group = new ConsumerGroup();
  readonly reads = new Map<string, Set<PartitionName>>();
  /** The revoked partitions that each member has not released yet. */
  readonly revoked = new Map<string, readonly PartitionName[]>();
  readonly #random: SimRandom;
  #counts = new Map<string, number>(TOPICS.map((topic) => [topic, 2]));
  #next = 0;

  constructor(seed: number) {
    this.#random = new SimRandom(seed);
  }

  step(): void {
    const ids = [...this.reads.keys()];
    const id = ids[this.#random.int(0, Math.max(0, ids.length - 1))];
    const drawn = this.#random.int(0, 19);
    if (id === undefined || (drawn === 0 && ids.length < 6)) {
      this.#join();
    } else if (drawn === 1) {
      // The member has stopped reading: it left, or it knows that its session has expired.
      this.reads.delete(id);
      this.revoked.delete(id);
      this.group.leave(id);
    } else if (drawn === 2) {
      const topic = TOPICS[this.#random.int(0, 2)] as string;
      this.#counts.set(topic, (this.#counts.get(topic) ?? 0) + 1);
      this.group.share(this.#counts);
    } else if (drawn < 11) {
      this.hear(id);
    } else {
      this.giveBack(id);
    }
  }

  hear(id: string): void {
    const { held, revoked } = this.group.sharesOf(id);
    this.reads.set(id, new Set([...held, ...revoked]));
    this.revoked.set(id, revoked);
  }

  giveBack(id: string): void {
    const revoked = this.revoked.get(id) ?? [];
    revoked.forEach((name) => this.reads.get(id)?.delete(name));
    this.revoked.delete(id);
    this.group.release(id, revoked);
  }

  /** The partitions of all subscribed topics. */
  wanted(): PartitionName[] {
    const topics = new Set([...this.group.members.values()].flatMap((member) => member.topics));
    return [...topics].flatMap((topic) =>
      Array.from({ length: this.#counts.get(topic) ?? 0 }, (_, at) => `${topic}/${at}`),
    );
  }

  #join(): void {
    const memberId = `m${this.#next++}`;
    const topics = TOPICS.filter(() => this.#random.int(0, 2) > 0);
    const member = { memberId, instanceId: "", clientId: "", topics, sessionTimeoutMs: 1000 };
    this.group.join(member, this.#counts);
    this.reads.set(memberId, new Set());
  }
}

it("never lets two members read one partition, and leaves no partition unassigned", () => {
  let moved = 0;
  for (let seed = 1; seed <= 100; seed++) {
    const members = new Members(seed);
    for (let step = 0; step < STEPS; step++) {
      members.step();
      const read = [...members.reads.values()].flatMap((names) => [...names]);
      expect(new Set(read).size, `seed ${seed}, step ${step}`).toBe(read.length);
      moved += members.revoked.size;
    }
    // Every member receives its assignment, releases its revoked partitions, and receives its assignment again.
    const ids = [...members.reads.keys()];
    ids.forEach((id) => members.hear(id));
    ids.forEach((id) => members.giveBack(id));
    ids.forEach((id) => members.hear(id));
    const read = [...members.reads.values()].flatMap((names) => [...names]);
    expect(read.toSorted(), `seed ${seed}`).toEqual(members.wanted().toSorted());
  }
  expect(moved).toBeGreaterThan(0);
});

it("reports a member's shares as current only while they are unchanged", () => {
  let keptCount = 0;
  for (let seed = 1; seed <= 5; seed++) {
    const members = new Members(seed);
    const { group } = members;
    for (let step = 0; step < STEPS; step++) {
      const { version } = group;
      const before = [...group.members.keys()].map((id) => [id, group.sharesOf(id)] as const);
      members.step();
      const restored = new ConsumerGroup(group.toStored());
      for (const [id, shares] of before.filter(([each]) => group.isCurrent(each, version))) {
        expect(restored.sharesOf(id), `seed ${seed}, step ${step}`).toEqual(shares);
        keptCount += Number(group.version > version);
      }
    }
  }
  // A change must not wake the members that it does not affect.
  expect(keptCount).toBeGreaterThan(100);
});
