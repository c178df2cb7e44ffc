// Each command that changes an assignment, in each state of a rollout.
import { connect, Releases } from "@dt/kv";
import { pollRecordKey, recordPolls, ReleaseKeys, RolloutDriver } from "@dt/kv/internal";
import { startCluster } from "@dt/server";
import { until } from "@dt/test-kit";
import { afterAll, describe, expect, it } from "vitest";
import { dt, type Finished } from "./run-dt.kit.ts";
import { sharedDirectory } from "./scratch.kit.ts";

const HOUR_MS = 3_600_000;
const cwd = sharedDirectory();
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

const COMMANDS: [line: string, running: string, failed: string, done: string][] = [
  ["publish @ --from -", "4", "4", "4"],
  ["publish @ --from - --label zone=lab", "2 4", "2 4", "3 4"],
  ["publish @ --from - --healthy-for 1h --detach", "2 3*", "2 4*", "3 4*"],
  ["promote source @ --percent 1", "2 4", "2 4", "3"],
  ["rollback @", "2", "1", "2"],
  ["rollback @ 1", "1", "1", "1"],
  ["canary @ 1 --label zone=lab", "2 1", "2 1", "3 1"],
  ["canary @ 3 --label zone=lab", "2 3 3*", "2 3", "3 3"],
  ["canary @ 3 --percent 100", "2 3*", "2 3", "3 3"],
  ["canary @ 3 --all", "3", "3", "3"],
  ["gray @ 3 --label zone=lab", "2 3", "2 3", "3 3"],
  ["delete @ --yes", "", "", ""],
];

describe.each(["running", "failed", "done"] as const)("when a rollout is %s", (state) => {
  it.each(COMMANDS)("%s", async (line, running, failed, done) => {
    const namespace = `${state}-${COMMANDS.findIndex(([each]) => each === line)}`;
    const releases = await prepare(namespace, state);
    const { stderr } = await config(line.replace("@", namespace));
    const expected = { running, failed, done }[state];
    expect(await assignmentOf(releases)).toBe(expected);
    const isEnded = state === "running" && !expected.endsWith("*") && expected !== "";
    expect(stderr.includes("this ends the rollout of release 3")).toBe(isEnded);
  });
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
