import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { QUICK, until } from "@dt/test-kit";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import {
  KvClient,
  openSettings,
  Releases,
  type RollingOptions,
  type Rollout,
  type SettingsSchema,
} from "../src/index.ts";
import { resolveRelease } from "../src/releases/records/canary-rule.ts";
import { pollRecordKey, recordPolls, ReleaseKeys, RolloutDriver } from "../src/internal.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";
import { whenKnown } from "./when-known.ts";

const HOUR_MS = 3_600_000;
const ANY: SettingsSchema<unknown> = {
  "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) },
};

let cluster: KvCluster;
let kv: KvClient;
let failures = 0;

beforeAll(async () => {
  cluster = await startKvCluster(1);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
  await whenKnown(() => kv.txn({}));
});

afterAll(() => cluster?.close());

/** Instances that report as HTTP clients do, and a driver on a clock that the test advances. */
class Fleet {
  readonly releases: Releases;
  readonly ids: readonly string[];
  readonly #kv: KvClient;
  readonly #keys: ReleaseKeys;
  readonly #driver: RolloutDriver;
  nowMs = 0;

  constructor(namespace: string, size: number, client: KvClient = kv) {
    this.#kv = client;
    this.releases = new Releases(client, namespace);
    this.ids = Array.from({ length: size }, (_, i) => `i${i}`);
    this.#keys = new ReleaseKeys(namespace);
    this.#driver = new RolloutDriver(client, namespace, () => this.nowMs);
  }

  async publish(n: number, rolling?: RollingOptions): Promise<void> {
    const values = new Map([["n", Buffer.from(String(n))]]);
    await this.releases.replace(await this.releases.state(), values, { author: "test", rolling });
  }

  /** Starts to roll release 2 out, and returns the instances of the first wave. */
  async roll(rolling: RollingOptions): Promise<string[]> {
    await this.publish(1);
    await this.report(this.ids, 1);
    await this.publish(2, rolling);
    return this.members();
  }

  async members(): Promise<string[]> {
    const { current } = await this.releases.state();
    return this.ids.filter(
      (id) =>
        current !== null && resolveRelease(this.#keys.namespace, current, instanceOf(id)) === 2,
    );
  }

  report(
    ids: readonly string[],
    release: number,
    problem: string | null = null,
    isUnconfirmed = false,
  ): Promise<void> {
    return recordPolls(
      this.#kv,
      ids.map((id) => ({
        key: this.keyOf(id),
        instance: instanceOf(id),
        release,
        problem,
        isUnconfirmed,
      })),
    );
  }

  /** Adds the record of another process of an instance, whose lease has this time left. Returns its key. */
  async addProcess(id: string, remainingMs: number): Promise<string> {
    const lease = await this.#kv.leases.grant(remainingMs);
    const key = this.keyOf(`${id} ${lease}`);
    const record = { format: 1, ...instanceOf(id), release: 2, problem: null, timeMs: 0 };
    await this.#kv.put(key, JSON.stringify(record), { lease });
    return key;
  }

  keyOf(id: string): string {
    return pollRecordKey(this.#keys, "", id);
  }

  async step(ms = 0): Promise<Rollout | undefined> {
    this.nowMs += ms;
    return (await this.#driver.step())?.rollout;
  }
}

function instanceOf(id: string) {
  return { id, addresses: [], labels: {} };
}

it.each([
  [20, [2, 10, 20]],
  [3, [1, 2, 3]],
  [2, [1, 2]],
  [1, [1]],
])(
  "gives %i instances a release in waves of exactly %j, and then promotes it",
  async (size, expected) => {
    const fleet = new Fleet(`waves-${size}`, size);
    await fleet.roll({ healthyMs: HOUR_MS, timeoutMs: HOUR_MS });
    let before: string[] = [];
    for (const instances of expected) {
      const members = await fleet.members();
      expect(members).toHaveLength(instances);
      expect(members).toEqual(expect.arrayContaining(before));
      before = members;
      await fleet.report(members, 2);
      await fleet.step();
      expect(await fleet.step(HOUR_MS - 1)).toMatchObject({ state: "running", instances });
      await fleet.step(60_000);
    }
    const { current } = await fleet.releases.state();
    expect(current).toMatchObject({
      kind: "promote",
      release: 2,
      rules: [],
      rollout: { state: "done" },
    });
  },
);

it("does not count an instance that has not renewed its record since the healthy time", async () => {
  const fleet = new Fleet("silent", 4);
  const wave = await fleet.roll({ healthyMs: 1000 });
  await fleet.report(wave, 2);
  await fleet.step();
  const [lease = 0n] = [(await kv.get(fleet.keyOf(wave[0] ?? "")))?.lease];
  await until("an old renewal", async () =>
    (await kv.leases.list([lease])).every(({ ttlMs, remainingMs }) => ttlMs - remainingMs > 1),
  );
  expect(await fleet.step(1001)).toMatchObject({ wave: 1 });
});

it.each<[string, (fleet: Fleet, id: string) => Promise<unknown>]>([
  ["rejected the release: too large", (fleet, id) => fleet.report([id], 2, "too large")],
  ["stopped or restarted", (fleet, id) => kv.delete(fleet.keyOf(id))],
  ["stopped or restarted", (fleet, id) => fleet.report([id], 2, null, true)],
  ["did not load the release in time", async (fleet) => (fleet.nowMs += 120_001)],
])("restores the previous release if an instance %s (%#)", async (problem, fail) => {
  const fleet = new Fleet(`failed-${failures++}`, 20);
  const [first = "", second = ""] = await fleet.roll({ healthyMs: HOUR_MS });
  await fleet.report([second], 2);
  await fleet.step();
  await fail(fleet, first);
  expect((await fleet.step())?.problems[0]).toBe(`${first} ${problem}`);
  const { current, base } = await fleet.releases.state();
  expect(current).toMatchObject({ kind: "rollback", release: 1, rules: [] });
  expect(base?.release).toBe(1);
});

it("gives a wave its full time again under a new leader", async () => {
  const three = await startKvCluster(3, QUICK);
  onTestFinished(() => three.close());
  const client = new KvClient(three.client, { groupId: GROUP_ID });
  await whenKnown(() => client.txn({}));
  const fleet = new Fleet("failover", 4, client);
  await whenKnown(() => fleet.roll({ timeoutMs: HOUR_MS }));
  await fleet.step();
  await three.closeLeader();
  await whenKnown(() => client.txn({}));
  expect(await fleet.step(HOUR_MS + 1)).toMatchObject({ state: "running" });
});

it("tolerates maxFailures instances, but needs a healthy one", async () => {
  const fleet = new Fleet("tolerant", 20);
  const [first = "", second = ""] = await fleet.roll({ healthyMs: HOUR_MS, maxFailures: 5 });
  await fleet.report([first], 2, "no");
  expect(await fleet.step()).toMatchObject({ state: "running" });
  await fleet.report([second], 2, "no");
  expect((await fleet.step())?.problems.at(-1)).toBe(
    "0 of 2 instances of the wave remain; a wave needs one healthy instance, however many failures are allowed",
  );
});

it.each(["waiting", "failing"])(
  "lets no other instance stand in for one whose health is %s",
  async (health) => {
    const fleet = new Fleet(health, 1);
    const [id = ""] = await fleet.roll({ healthyMs: HOUR_MS });
    await fleet.report([id, "joined"], 2);
    const record = { format: 1, ...instanceOf(id), release: 2, problem: null, timeMs: 0, health };
    await kv.put(fleet.keyOf(id), JSON.stringify(record), {
      lease: await kv.leases.grant(HOUR_MS),
    });
    await fleet.step();
    expect(await fleet.step(HOUR_MS + 60_000)).toMatchObject({ state: "running" });
    expect((await fleet.step(HOUR_MS))?.problems).toEqual([
      `${id} did not pass its health check in time`,
    ]);
  },
);

it("counts an instance that has joined the wave, and leaves the rollback to the leader at first", async () => {
  const fleet = new Fleet("standby", 1);
  await fleet.report(await fleet.roll({}), 2, "no");
  await fleet.report(["joined"], 2);
  const standby = new RolloutDriver(kv, "standby", () => fleet.nowMs, true);
  expect((await standby.step())?.rollout?.state).toBe("running");
  fleet.nowMs += 5000;
  expect((await standby.step())?.rollout?.problems.at(-1)).toBe(
    "1 of 2 instances of the wave remain",
  );
});

it("fails a wave when an instance has crashed and restarted twice", async () => {
  const fleet = new Fleet("looping", 4);
  const [id = ""] = await fleet.roll({ healthyMs: HOUR_MS });
  await fleet.step();
  // The record of a killed process remains until its lease runs out.
  const first = await fleet.addProcess(id, 14_000);
  expect(await fleet.step()).toMatchObject({ state: "running" });
  await kv.delete(first);
  await fleet.addProcess(id, 14_000);
  expect((await fleet.step())?.problems[0]).toBe(`${id} keeps restarting`);
});

it("fails a wave whose worker closes and restarts beside a stable process", async () => {
  const fleet = new Fleet("closing", 1);
  const [id = ""] = await fleet.roll({ healthyMs: HOUR_MS });
  for (let start = 0; start < 5; start++) {
    const key = await fleet.addProcess(id, HOUR_MS);
    expect(await fleet.step()).toMatchObject({ state: start < 4 ? "running" : "failed" });
    await kv.delete(key);
  }
});

it("holds a wave while several processes beside a healthy one may have crashed", async () => {
  const fleet = new Fleet("unproven", 1);
  const [id = ""] = await fleet.roll({ healthyMs: HOUR_MS, timeoutMs: HOUR_MS });
  await fleet.report([id], 2);
  await fleet.step();
  await fleet.addProcess(id, HOUR_MS);
  const key = await fleet.addProcess(id, HOUR_MS);
  expect(await fleet.step(HOUR_MS + 60_000)).toMatchObject({ state: "running" });
  await kv.delete(key);
  expect(await fleet.step()).toMatchObject({ state: "done" });
});

it("lets no other instance stand in for one that may be in a crash loop", async () => {
  const fleet = new Fleet("crowded", 1);
  const [id = ""] = await fleet.roll({ healthyMs: HOUR_MS, timeoutMs: HOUR_MS });
  await fleet.report(["joined"], 2);
  await fleet.step();
  await fleet.addProcess(id, HOUR_MS);
  await fleet.addProcess(id, HOUR_MS);
  expect(await fleet.step(HOUR_MS + 60_000)).toMatchObject({ state: "running" });
});

it.each(["in turn", "together"])("passes a wave whose host runs scripts %s", async (order) => {
  const namespace = order.replace(" ", "-");
  const fleet = new Fleet(namespace, 1);
  const [id = ""] = await fleet.roll({ healthyMs: HOUR_MS });
  await fleet.report([id], 2);
  await fleet.step();
  for (const count of [2, 3, 4]) {
    const script = await openSettings(kv, {
      schema: ANY,
      namespace,
      releases: true,
      instance: { id },
    });
    onTestFinished(() => script.leave());
    await expect
      .poll(() => fleet.releases.instances())
      .toHaveLength(order === "together" ? count : 2);
    expect(await fleet.step()).toMatchObject({ state: "running" });
    if (order === "in turn") {
      await script.leave();
    }
  }
  expect(await fleet.step(HOUR_MS + 60_000)).toMatchObject({ state: "done" });
});

it("replaces the stopped instances of a small wave until maxFailures is used up", async () => {
  const fleet = new Fleet("small", 6);
  await fleet.roll({ healthyMs: HOUR_MS, maxFailures: 2 });
  for (const expected of [{ stopped: 1 }, { stopped: 2 }, { state: "failed" }]) {
    await fleet.step();
    await Promise.all((await fleet.members()).map((id) => kv.delete(fleet.keyOf(id))));
    expect(await fleet.step()).toMatchObject({
      state: "running",
      wave: 1,
      instances: 1,
      ...expected,
    });
  }
});

it("adds an instance to a small wave whose only instance is late", async () => {
  const fleet = new Fleet("late", 6);
  await fleet.roll({ healthyMs: HOUR_MS, maxFailures: 1 });
  await fleet.step();
  expect(await fleet.step(120_001)).toMatchObject({ state: "running" });
  expect((await fleet.members()).length).toBeGreaterThan(1);
  await fleet.step();
  expect(await fleet.step(120_001)).toMatchObject({ state: "failed" });
});

it("rejects a rollout that it cannot check, and ends one at any other change", async () => {
  const fleet = new Fleet("guards", 2);
  await fleet.publish(1, {});
  await fleet.report(fleet.ids, 1, null, true);
  await expect(fleet.publish(2, {})).rejects.toThrow("needs instances that report");
  await fleet.report(fleet.ids, 1);
  await expect(fleet.publish(2, { waves: [50, 10] })).rejects.toThrow("rising percentages");
  await fleet.publish(2, {});
  await expect(fleet.publish(3, {})).rejects.toThrow("release 2 is still rolling out");
  await fleet.publish(3);
  expect(await fleet.step(HOUR_MS)).toBeUndefined();
});

it("attributes a slow failure to its own release, and not to a later one", async () => {
  const fleet = new Fleet("slow", 0);
  await fleet.publish(1);
  const [started, gate] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const validate = async (value: unknown) => {
    const { n } = value as { n: number };
    if (Number(n) === 1) {
      return { value };
    }
    started.resolve();
    // The validation of release 3 never ends.
    await (Number(n) === 2 ? gate.promise : Promise.withResolvers().promise);
    return { issues: [{ message: "no" }] };
  };
  const schema: SettingsSchema<unknown> = { "~standard": { ...ANY["~standard"], validate } };
  const options = { schema, namespace: "slow", releases: true, onProblem() {} };
  const client = new KvClient(cluster.client, { groupId: GROUP_ID });
  const gets = vi.spyOn(client, "get");
  using _ = await openSettings(client, options);
  await fleet.publish(2);
  await started.promise;
  gets.mockClear();
  await fleet.publish(3);
  // The policy is the last thing that the instance reads of an assignment.
  await until("release 3", () =>
    gets.mock.calls.some(
      ([key], i) =>
        key === "config/slow/releases/policy" && gets.mock.settledResults[i]?.type === "fulfilled",
    ),
  );
  gate.resolve();
  await expect
    .poll(() => fleet.releases.instances())
    .toMatchObject([{ release: 1, rejected: 2, due: 3, status: "pending" }]);
});

it("lets an application reject its release, also across a restart", async () => {
  const directory = mkdtempSync(join(tmpdir(), "dt-rollout-"));
  onTestFinished(() => rmSync(directory, { recursive: true, maxRetries: 5 }));
  const fleet = new Fleet("library", 0);
  await fleet.publish(1);
  const options = {
    schema: ANY,
    namespace: "library",
    releases: true,
    file: join(directory, "copy"),
    onProblem() {},
  };
  const first = await openSettings(kv, options);
  onTestFinished(() => first.close());
  await expect.poll(() => fleet.releases.instances()).toHaveLength(1);
  await fleet.publish(2, {});
  await expect.poll(() => first.current).toEqual({ n: 2 });
  first.reject("too many errors");
  await expect
    .poll(() => fleet.releases.instances())
    .toMatchObject([{ status: "rejected", release: 1 }]);
  expect(first.current).toEqual({ n: 1 });
  await first.leave();

  const second = await openSettings(kv, options);
  onTestFinished(() => second.close());
  expect(second.current).toEqual({ n: 1 });
  await expect.poll(() => fleet.releases.instances()).toMatchObject([{ status: "rejected" }]);
  expect((await fleet.step())?.problems[0]).toContain("too many errors");
  await expect.poll(() => second.problem).toBeNull();
  await fleet.releases.assign(
    await fleet.releases.state(),
    { release: 2, rules: [] },
    { author: "test" },
  );
  await expect.poll(() => second.current).toEqual({ n: 2 });
});
