// Each command that changes an assignment, in each state of a rollout.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect, Releases } from "@dt/kv";
import { pollRecordKey, recordPolls, ReleaseKeys, RolloutDriver } from "@dt/kv/internal";
import { startCluster } from "@dt/server";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, describe, expect, it } from "vitest";
import { dt, type Finished } from "./run-dt.kit.ts";

const HOUR_MS = 3_600_000;
const cwd = scratchDirectory(afterAll);
const cluster = await startCluster({ directory: cwd, nodeCount: 1 });
const kv = await connect(cluster.endpoints, { timeoutMs: 60_000 });
afterAll(async () => {
  await kv.close();
  await cluster.close();
});

function config(line: string, stdin = "n: 9"): Promise<Finished> {
  return dt(["config", ...line.split(" ")], {
    cwd,
    env: { DT_ENDPOINTS: cluster.endpoints },
    stdin,
  });
}

type State = "running" | "failed" | "done";

/** Publishes releases 1 and 2, and brings the rollout of release 3 to a state. */
async function prepare(namespace: string, state: State): Promise<Releases> {
  const releases = new Releases(kv, namespace);
  const report = (release: number, problem: string | null = null): Promise<void> =>
    recordPolls(
      kv,
      ["a", "b", "c", "d"].map((id) => ({
        key: pollRecordKey(new ReleaseKeys(namespace), "", id),
        instance: { id, addresses: [], labels: {} },
        release,
        problem,
        isUnconfirmed: false,
      })),
    );
  const waves = state === "done" ? { waves: [100], healthyMs: 0 } : { healthyMs: HOUR_MS };
  for (const n of [1, 2, 3]) {
    const note = {
      author: "test",
      rolling: n === 3 ? { ...waves, timeoutMs: HOUR_MS } : undefined,
    };
    await report(n - 1);
    await releases.replace(await releases.state(), new Map([["n", Buffer.from(`${n}`)]]), note);
  }
  const driver = new RolloutDriver(kv, namespace);
  await until(state, async () => {
    await report(3, state === "failed" ? "no" : null);
    return (await driver.step())?.rollout?.state === state;
  });
  return releases;
}

/** Returns the default release and those of the rules, with a star while a rollout watches the first rule. */
async function assignmentOf(releases: Releases): Promise<string> {
  const { current } = await releases.state();
  const numbers = current === null ? [] : [current, ...current.rules].map(({ release }) => release);
  return `${numbers.join(" ")}${current?.rollout?.state === "running" ? "*" : ""}`;
}

await until("leases", () => prepare("source", "done").catch(() => null));

const TO_ALL = "all instances get it now, without further waves or an automatic rollback";
const SAME_VALUES = "all instances get its changes now with release 4, without further waves";
const SELECTED = "only the selected instances have it";
const RETURN = "its instances return to release 2";

/** `warning` is what the command says when it ends the running rollout. The file `3.yaml` has the values of release 3. */
const COMMANDS: [line: string, running: string, failed: string, done: string, warning?: string][] =
  [
    ["publish @ --from -", "4", "4", "4", "release 4 replaces it"],
    ["publish @ --from 3.yaml", "4", "4", "3", SAME_VALUES],
    ["publish @", "4", "2", "3", SAME_VALUES],
    ["publish @ --from - --label zone=lab", "2 4", "2 4", "3 4", RETURN],
    ["publish @ --from - --healthy-for 1h --detach", "2 3*", "2 4*", "3 4*"],
    ["import @", "4", "4", "4", "release 4 replaces it"],
    ["promote source @", "4", "4", "3", SAME_VALUES],
    ["promote source @ --percent 1", "2 4", "2 4", "3", RETURN],
    ["promote source @ --healthy-for 1h --detach", "2 3*", "2 4*", "3"],
    ["rollback @", "2", "2", "3", "release 2 replaces it"],
    ["rollback @ 1", "1", "1", "1", "release 1 replaces it"],
    ["rollback @ 3", "3", "3", "3", TO_ALL],
    ["canary @ 1 --label zone=lab", "2 1", "2 1", "3 1", RETURN],
    ["canary @ 1 --all", "1", "1", "1", "release 1 replaces it"],
    ["canary @ 3 --label zone=lab", "2 3 3*", "2 3", "3 3"],
    ["canary @ 3 --label zone=lab --replace", "2 3", "2 3", "3 3", SELECTED],
    ["canary @ 3 --percent 100", "2 3*", "2 3", "3 3"],
    ["canary @ 3 --percent 0.0001", "2 3", "2 3", "3 3", SELECTED],
    ["canary @ 3 --all", "3", "3", "3", TO_ALL],
    ["canary @ 3 --all --healthy-for 1h --detach", "2 3*", "2 3*", "3"],
    ["delete @ --yes", "", "", ""],
  ];
writeFileSync(join(cwd, "3.yaml"), "n: 3");

describe.each(["running", "failed", "done"] as const)("when a rollout is %s", (state) => {
  it.each(COMMANDS)("%s", async (...[line, running, failed, done, warning = ""]) => {
    const namespace = `${state}${COMMANDS.findIndex(([each]) => each === line)}`;
    const releases = await prepare(namespace, state);
    mkdirSync(join(cwd, namespace));
    writeFileSync(join(cwd, namespace, `${namespace}.yml`), "n: 9");
    const { stderr } = await config(line.replace("@", namespace));
    const expected = { running, failed, done }[state];
    expect(await assignmentOf(releases)).toBe(expected);
    const isEnded = state === "running" && !expected.endsWith("*") && expected !== "";
    expect(stderr.includes(`this ends the rollout of release 3; ${warning}`)).toBe(isEnded);
  });
});

it("watches the instances that are added to a wave, and takes the release from them if it is narrowed", async () => {
  const releases = await prepare("narrow", "running");
  expect((await config("canary narrow --label zone=lab")).stdout).toMatch(
    /^release 3 for [\d.]+ %, 3 for zone=lab, 2 for all others\n$/u,
  );
  await config("canary narrow --percent 0.0001");
  expect((await releases.state()).current?.rules).toEqual([{ release: 3, percent: 0.0001 }]);
  await prepare("wide", "running");
  expect((await config("canary wide --percent 100")).stdout).toContain("3 for 100 %");
  expect((await config("rollout wide")).stdout).toContain("4 instances must run release 3");
  expect((await config("history wide")).stdout).toMatch(
    /canary .*\n.* publish 3 +3 for [\d.]+ %, /u,
  );
});

it("tells apart the instances of a wave that a canary splits, and says who ended the rollout", async () => {
  await prepare("split", "running");
  const published = await config("publish split --from - --label zone=lab --author ann");
  expect(published.stdout).toContain(
    "instances with release 3 get:\n- n: 3\n+ n: 2\ninstances with release 3 get:\n- n: 3\n+ n: 9\n",
  );
  expect(published.stderr).toContain(
    "moving from release 3 to release 2\nmoving from release 3 to release 4\n",
  );
  const shown = await config("rollout split");
  expect(shown.stdout).toBe("the last change was not a rolling release\n");
  expect(shown.stderr).toMatch(
    /ann ended the rollout of release 3 in wave 1 of 3 at .*, and assigned release 4 for zone=lab/u,
  );
  expect((await config("rollout split -o json")).stdout).toBe("null\n");
});

it("advises no rollback after an automatic one", async () => {
  await prepare("advice", "failed");
  const { code, stderr } = await config("rollout advice --wait");
  expect([code, stderr]).toEqual([1, expect.stringContaining("the previous release was restored")]);
  expect(stderr).not.toMatch(/config rollback|nothing was undone/u);
});

it("publishes no profile if the rolling release of its application is rejected", async () => {
  await config("publish half --from -");
  const { code } = await config(
    "publish half --from - --rolling",
    "n: 1\n---\nspring.profiles: prod\nn: 2",
  );
  expect([code, await assignmentOf(new Releases(kv, "half/prod"))]).toEqual([1, ""]);
});

it("needs no instances in a profile whose release changes only the order of documents", async () => {
  await prepare("ordered/prod", "done");
  const text = (dev: string, prod: string): string =>
    `spring.profiles: dev\n${dev}\n---\nspring.profiles: prod\n${prod}`;
  await config("publish ordered --from -", text("pool: 2", "n: 3"));
  const line = "publish ordered --from - --healthy-for 1h --detach";
  expect((await config(line, text("pool: 3", "pool: 50"))).stderr).toContain(
    "ordered/dev has none",
  );
  expect((await config(line, text("pool: 2", "pool: 50"))).code).toBe(0);
  expect(await assignmentOf(new Releases(kv, "ordered/dev"))).toBe("2");
  expect(await assignmentOf(new Releases(kv, "ordered/prod"))).toBe("3 4*");
});
