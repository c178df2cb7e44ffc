import { SimRandom } from "@dt/raft/testing";
import { RUN_FACTOR, SEED } from "@dt/test-kit";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { MqClient, type GroupConsumer } from "../src/index.ts";
import { GroupHistory } from "./group-history.ts";
import {
  PARTITIONS,
  SimulatedChannel,
  SimulatedCoordinator,
  TOPICS_GROUP,
  valueOf,
} from "./simulated-coordinator.ts";

const SESSION_MS = 3000;
const STEP_MS = 100;
/** The time that a reconnected member needs to learn which partitions it has lost. */
const NOTIFIED_MS = 2000;
/** A new leader grants a failed member a full session timeout. The others are notified after that. */
const SHARED_MS = 2 * SESSION_MS + NOTIFIED_MS;

interface Member {
  readonly consumer: GroupConsumer;
  readonly channel: SimulatedChannel;
  /** When the member was last disconnected or reconnected. */
  cutMs: number;
  isCut: boolean;
}

beforeEach(() => {
  vi.useFakeTimers({
    toFake: [
      "setTimeout",
      "clearTimeout",
      "setInterval",
      "clearInterval",
      "setImmediate",
      "clearImmediate",
      "performance",
      "Date",
    ],
  });
});
afterEach(() => void vi.useRealTimers());

class Simulation {
  readonly random: SimRandom;
  readonly cluster: SimulatedCoordinator;
  readonly history = new GroupHistory();
  members: Member[] = [];
  handovers = 0;
  #joined = 0;

  constructor(seed: number) {
    this.random = new SimRandom(seed);
    this.cluster = new SimulatedCoordinator(this.random);
  }

  /** Applies a random event to the group or its coordinator. */
  disturb(): void {
    const member = this.members[this.random.int(0, Math.max(0, this.members.length - 1))];
    const what = this.random.int(0, 9);
    if (member === undefined || (what <= 2 && this.members.length < 5)) {
      this.join();
    } else if (what <= 4) {
      member.isCut = !member.isCut;
      if (member.isCut) {
        member.channel.cut();
      } else {
        member.channel.heal();
      }
      member.cutMs = performance.now();
    } else if (what === 5) {
      this.#remove(member);
      // A disconnected member cannot send its leave request.
      member.consumer.close().catch(() => {});
    } else if (what === 6) {
      // Simulate a killed process.
      this.#remove(member);
      member.channel.cut();
    } else if (what <= 8) {
      this.handovers++;
      this.cluster.lead();
    }
  }

  join(): void {
    const name = `member ${this.#joined++}`;
    const channel = new SimulatedChannel(this.cluster);
    const mq = new MqClient(this.history.watch(channel, name), { groupId: TOPICS_GROUP });
    const consumer = mq.group("billing", "orders", { sessionTimeoutMs: SESSION_MS });
    void this.history.follow(consumer, name);
    this.members.push({ consumer, channel, cutMs: -Infinity, isCut: false });
  }

  /** Adds a message to a random partition. */
  send(): void {
    const partition = this.random.int(0, PARTITIONS - 1);
    const offset = this.cluster.send(partition);
    const value = valueOf(partition, offset);
    const location = { partition: String(partition), offset };
    this.history.add({
      event: "send",
      producer: "p",
      key: null,
      value,
      outcome: "ok",
      ...location,
    });
  }

  heal(): void {
    for (const member of this.members.filter(({ isCut }) => isCut)) {
      member.channel.heal();
      member.isCut = false;
      member.cutMs = performance.now();
    }
  }

  /** The readers of each partition, among the connected members. */
  readers(): Map<number, string[]> {
    const nowMs = performance.now();
    const sound = this.members.filter(({ isCut, cutMs }) => !isCut && nowMs - cutMs > NOTIFIED_MS);
    const all = sound.flatMap(({ consumer }) =>
      consumer.positions().map(({ partition }) => [partition, consumer.memberId] as const),
    );
    const readers = new Map<number, string[]>();
    for (const [partition, id] of all) {
      readers.set(partition, [...(readers.get(partition) ?? []), id]);
    }
    return readers;
  }

  /** Advances time, and checks that no partition has two readers. */
  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      if (this.random.int(0, 4) === 0) {
        this.send();
      }
      await vi.advanceTimersByTimeAsync(STEP_MS);
      const shared = [...this.readers()].filter(([, ids]) => ids.length > 1);
      expect(shared).toEqual([]);
    }
  }

  #remove(member: Member): void {
    this.members = this.members.filter((each) => each !== member);
  }
}

it.each(Array.from({ length: 10 * RUN_FACTOR }, (_, at) => SEED + at))(
  "each partition has one reader, is reassigned within the timeouts, and is read in order (seed %i)",
  async (seed) => {
    const simulation = new Simulation(seed);
    for (let round = 0; round < 10; round++) {
      for (let count = simulation.random.int(1, 6); count > 0; count--) {
        simulation.disturb();
        await simulation.pass(simulation.random.int(1, 40) * STEP_MS);
      }
      simulation.heal();
      await simulation.pass(SHARED_MS);
      const count = simulation.members.length === 0 ? 0 : PARTITIONS;
      expect(simulation.readers().size, `round ${round}`).toBe(count);
    }
    expect(simulation.handovers).toBeGreaterThan(0);
    simulation.join();
    await simulation.pass(SHARED_MS);
    await vi.advanceTimersByTimeAsync(NOTIFIED_MS);
    expect(simulation.history.check()).toMatch(/^\d+ events, 0 problems$/mu);
    simulation.members.forEach(({ channel }) => channel.cut());
  },
);
