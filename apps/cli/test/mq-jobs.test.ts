import { expect, it, vi } from "vitest";
import { QUICK, shareCluster } from "./cluster.kit.ts";
import { dt as run, DtProcess, type Finished, type RunOptions } from "./run-dt.kit.ts";

vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

const { cluster, directory } = await shareCluster(QUICK);
const place = { cwd: directory, env: { DT_ENDPOINTS: cluster.endpoints } };

function dt(argv: readonly string[], options: RunOptions = {}): Promise<Finished> {
  return run(["mq", ...argv, "--timeout", "60000"], { ...place, ...options });
}

function work(topic: string, flags: readonly string[], script: string): DtProcess {
  return new DtProcess(
    ["mq", "work", topic, "--queue", "q", ...flags, "--", "sh", "-c", script],
    place,
  );
}

async function untilDone(topic: string): Promise<void> {
  await expect.poll(async () => (await dt(["queue", "list", topic])).stdout).toMatch(/^q +0 +0$/mu);
}

it("runs jobs with any key bytes", async () => {
  await dt(["topic", "create", "keys"]);
  const keys = [Buffer.from("a\0b"), Buffer.from([255, 65]), Buffer.alloc(200_000, "k")];
  const lines = keys.map((key) => JSON.stringify({ keyBase64: key.toString("base64"), value: "" }));
  await dt(["produce", "keys", "--format", "json"], { stdin: lines.join("\n") });
  const worker = work("keys", [], 'echo "${DT_MQ_KEY-unset} ${DT_MQ_KEY_BASE64-unset}"');
  await untilDone("keys");
  worker.kill("SIGINT");
  expect(await worker.finished()).toEqual({
    code: 0,
    stdout: "a\uFFFDb YQBi\n\uFFFDA /0E=\nunset unset\n",
    stderr: "",
  });
});

it("looks up and cancels a job, and lists and retries a dead letter", async () => {
  await Promise.all(["mail", "dead"].map((topic) => dt(["topic", "create", topic])));
  await dt(["produce", "mail", "later", "--id", "a", "--delay", "1h"]);
  const job = (verb: string, queue = "q") => dt(["job", verb, "mail", "a", "--queue", queue]);
  expect((await job("get")).stdout).toMatch(/^delayed +0 +\S+Z +0 +0 +later$/mu);
  expect(await job("cancel")).toMatchObject({ code: 0, stdout: "canceled a\n" });
  expect((await job("get")).stderr).toContain("DT_CLI_NO_JOB");
  expect((await job("cancel", "typo")).stderr).toContain('no queue "typo", only q');

  await dt(["produce", "mail", "\u001B[2Jhangs"]);
  const flags = ["--tries", "1", "--dead-letters", "dead", "--job-timeout", "200ms"];
  const failing = work("mail", flags, "exec sleep 600");
  await untilDone("mail");
  failing.kill("SIGINT");
  await failing.finished();
  const { stdout } = await dt(["dead-letters", "list", "dead"]);
  expect(stdout).toMatch(/^0 +0 +mail +q +1 +the job timed out after 200 ms +\S+hangs$/mu);
  expect(stdout).not.toContain("\u001B");
  expect((await dt(["dead-letters", "retry", "dead", "--offset", "0"])).stdout).toBe(
    "sent 1 dead letter back\n",
  );
  expect((await dt(["dead-letters", "list", "dead", "-o", "json"])).stdout).toBe("[]\n");
  expect((await dt(["queue", "list", "mail"])).stdout).toMatch(/^q +1 +0$/mu);
});

it("sets, lists, pauses and removes a schedule", async () => {
  await dt(["topic", "create", "ticks"]);
  const schedule = (...argv: string[]) => dt(["schedule", ...argv]);
  const set = await schedule(
    "set",
    "ticks",
    "tick",
    "hello",
    "--cron",
    "* * * * * *",
    "--tag",
    "eu",
  );
  expect(set).toMatchObject({ code: 0, stdout: "stored tick\n" });
  expect((await dt(["consume", "ticks", "--follow", "--count", "1"])).stdout).toBe("hello\n");
  expect((await schedule("pause", "ticks", "tick")).stdout).toBe("paused tick\n");
  expect((await schedule("list", "ticks")).stdout).toMatch(
    /^tick +[* ]+UTC +latest +\S+ +paused +hello +-$/mu,
  );
  await schedule("resume", "ticks", "tick");
  expect(JSON.parse((await schedule("list", "ticks", "-o", "json")).stdout)).toMatchObject([
    { isPaused: false, message: { value: "hello", headers: { tag: "eu" } } },
  ]);
  expect((await schedule("remove", "ticks", "tick")).stdout).toBe("removed tick\n");
  expect((await schedule("remove", "ticks", "tick")).stderr).toContain("DT_CLI_NO_JOB");
});
