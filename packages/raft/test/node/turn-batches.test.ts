import { expect, test } from "vitest";
import type { Message } from "../../src/core/message.ts";
import { MemoryLog } from "../../src/log/memory-log.ts";
import { SimRandom } from "../../testing/index.ts";
import { GroupCluster, Outcome } from "./group-cluster.ts";

const RUNS = Number(process.env["SIM_RUNS"] ?? 30);
const FROM = Number(process.env["SIM_SEED"] ?? 1);

interface Call {
  readonly text: string;
  readonly outcome: Outcome;
}

/** Holds back some members' messages and disk writes, and then releases them together. */
class BatchedTurns {
  readonly #random: SimRandom;
  readonly cluster: GroupCluster;
  readonly #held = new Map<number, Message[]>();
  /** Stalled members, which also send nothing. */
  readonly #mute = new Set<number>();
  readonly #heldLogs = new Map<number, (() => void)[]>();
  readonly calls: Call[] = [];
  readonly #staleReads: string[] = [];
  lost = 0;
  read = 0;

  constructor(seed: number) {
    this.#random = new SimRandom(seed);
    const random = this.#random;
    this.cluster = new GroupCluster(random.pick([1, 3, 3, 3]), {
      electionTimeoutMinMs: 100,
      electionTimeoutMaxMs: 200,
      heartbeatMs: 20,
      tickMs: 10,
      tailBytes: random.pick([1, 500, 1 << 20]),
      maxAppendBytes: random.pick([100, 1 << 20]),
      snapshotEveryEntries: random.pick([3, 20, 100_000]),
      snapshotTailEntries: 0,
    }).keepSnapshots();
    for (const node of this.cluster.nodes) {
      node.log = new MemoryLog({
        defer: (task) => {
          const held = this.#heldLogs.get(node.id);
          if (held === undefined) {
            this.cluster.clock.defer(task);
          } else {
            held.push(task);
          }
        },
      });
    }
    this.cluster.onWay = (message) => {
      const isMute = this.#mute.has(message.from);
      const held = this.#held.get(message.to);
      if (!isMute) {
        held?.push(message);
      }
      return held === undefined && !isMute && !random.chance(0.02) ? message : null;
    };
  }

  async play(): Promise<void> {
    const random = this.#random;
    await this.cluster.start();
    for (let step = 0; step < 120; step++) {
      for (let acts = random.int(1, 4); acts > 0; acts--) {
        this.#act();
      }
      await this.cluster.run(random.pick([10, 10, 30, 100, 250]));
    }
    for (const { id } of this.cluster.nodes) {
      this.#release(id);
      this.#releaseLog(id);
    }
    this.cluster.onWay = (message) => message;
    const leads = () =>
      this.cluster.nodes.findLast(({ group }) => group?.status().role === "leader");
    let last = new Outcome();
    last.text = "";
    await this.cluster.runUntil("the last write", () => {
      const leader = leads();
      if (last.text !== "waits" && !last.text.startsWith("result") && leader) {
        last = this.cluster.propose(leader.group!, "last");
      }
      return last.text.startsWith("result");
    });
    const lists = (): string[] => this.cluster.nodes.map(({ machine }) => machine.items.join());
    await this.cluster.runUntil("equal states", () => new Set(lists()).size === 1, 60_000);
    await this.cluster.run(500);
    for (const { text, outcome } of this.calls) {
      expect([text, outcome.text]).not.toEqual([text, "waits"]);
    }
    expect(new Set(lists()).size).toBe(1);
    const list = this.cluster.nodes[0]!.machine.items;
    for (const { text, outcome } of this.calls) {
      const at = list.indexOf(text);
      expect(at).toBe(list.lastIndexOf(text));
      if (outcome.text.startsWith("result")) {
        expect([text, outcome.text]).toEqual([text, `result ${at + 1}`]);
      } else if (outcome.error?.mayHaveExecuted === false) {
        expect([text, outcome.text, at]).toEqual([text, outcome.text, -1]);
      } else {
        this.lost++;
      }
    }
    expect(this.#staleReads).toEqual([]);
  }

  #act(): void {
    const random = this.#random;
    const leader = this.cluster.nodes.find(({ group }) => group?.status().role === "leader");
    const node = (random.chance(0.4) ? leader : undefined) ?? random.pick(this.cluster.nodes);
    const { id } = node;
    const group = node.group!;
    if (group.stopped !== null) {
      throw group.stopped;
    }
    switch (random.int(0, 9)) {
      case 0:
        this.#held.set(id, this.#held.get(id) ?? []);
        if (random.chance(0.5)) {
          this.#mute.add(id);
        }
        break;
      case 1:
        this.#heldLogs.set(id, this.#heldLogs.get(id) ?? []);
        break;
      case 2:
      case 3: {
        // Deliver all held input and new calls in one turn.
        this.#writes(id, 2);
        this.#reads(id);
        this.#release(id);
        this.#releaseLog(id);
        this.#writes(id, 2);
        this.#reads(id);
        break;
      }
      case 4:
        this.#releaseLog(id);
        break;
      case 5:
        group.transferLeadership().catch(() => 0);
        break;
      case 6:
        group.takeSnapshot().catch(() => 0);
        break;
      case 7:
        this.#reads(id);
        break;
      default:
        for (const each of this.cluster.nodes) {
          this.#writes(each.id, random.int(1, 3));
        }
    }
  }

  #release(id: number): void {
    const held = this.#held.get(id) ?? [];
    this.#held.delete(id);
    this.#mute.delete(id);
    for (const message of held) {
      this.cluster.node(id).group!.onMessage(message);
    }
  }

  #releaseLog(id: number): void {
    const held = this.#heldLogs.get(id) ?? [];
    this.#heldLogs.delete(id);
    held.forEach((task) => task());
  }

  #writes(id: number, count: number): void {
    const { cluster } = this;
    const group = cluster.node(id).group!;
    for (let i = 0; i < count; i++) {
      const text = `w${this.calls.length}`;
      if (this.#random.chance(0.1)) {
        // Propose again from within a response callback.
        const outcome = new Outcome();
        const again = { text: `${text}-again`, outcome: new Outcome() };
        const payload = Buffer.from(text);
        const second = Buffer.from(again.text);
        const goOn = (): void => {
          this.calls.push(again);
          group.propose(1, second, 0, second.length, again.outcome);
        };
        this.calls.push({ text, outcome });
        group.propose(1, payload, 0, payload.length, {
          succeed: (result, index) => {
            outcome.succeed(result, index);
            goOn();
          },
          fail: (error) => {
            outcome.fail(error);
            goOn();
          },
        });
      } else {
        const call = { text, outcome: new Outcome() };
        this.calls.push(call);
        const payload = Buffer.from(text);
        group.propose(1, payload, 0, payload.length, call.outcome);
      }
    }
  }

  #reads(id: number): void {
    const { group, machine } = this.cluster.node(id);
    const known = this.calls.filter(({ outcome }) => outcome.text.startsWith("result"));
    const check = (how: string): void => {
      this.read++;
      const missing = known.filter(({ text }) => !machine.items.includes(text));
      if (missing.length > 0) {
        this.#staleReads.push(`${how} at ${id} misses ${missing.map(({ text }) => text).join()}`);
      }
    };
    if (group!.canReadNow()) {
      check("lease");
    }
    group!.read({ ready: () => check("read"), fail: () => undefined }, this.#random.chance(0.5));
  }
}

test("every call gets a correct response, whatever inputs share a turn", async () => {
  const totals = { ok: 0, lost: 0, reads: 0 };
  for (let seed = FROM; seed < FROM + RUNS; seed++) {
    const run = new BatchedTurns(seed);
    try {
      await run.play();
    } catch (error) {
      throw new Error(`replay with SIM_RUNS=1 SIM_SEED=${seed}`, { cause: error });
    }
    totals.ok += run.calls.filter(({ outcome }) => outcome.text.startsWith("result")).length;
    totals.lost += run.lost;
    totals.reads += run.read;
  }
  expect(totals.ok).toBeGreaterThan(20 * RUNS);
  expect(totals.reads).toBeGreaterThan(20 * RUNS);
  expect(totals.lost).toBeGreaterThan(0);
}, 0);
