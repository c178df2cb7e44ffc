import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { QUICK, shareCluster } from "./cluster.kit.ts";
import { dt as run, DtProcess, type Finished, type RunOptions } from "./run-dt.kit.ts";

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
  await expect
    .poll(async () => (await dt(["queue", "list", topic])).stdout)
    .toMatch(/^q +0 +0 +0$/mu);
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

it("looks up and removes a job, and lists and retries a dead letter", async () => {
  await Promise.all(["mail", "dead"].map((topic) => dt(["topic", "create", topic])));
  await dt(["produce", "mail", "later", "--id", "a", "--delay", "1h"]);
  const job = (verb: string, queue = "q") => dt(["job", verb, "mail", "a", "--queue", queue]);
  expect((await job("get")).stdout).toMatch(/^delayed +0 +\S+Z +0 +0 +- +later$/mu);
  expect(await job("remove")).toMatchObject({ code: 0, stdout: "removed a\n" });
  expect((await job("get")).stderr).toContain("DT_CLI_NO_JOB");
  expect((await job("remove", "typo")).stderr).toContain("DT_MQ_QUEUE_UNKNOWN");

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
  expect((await dt(["queue", "list", "mail"])).stdout).toMatch(/^q +1 +0 +0$/mu);
});

it.each([["produce"], ["job", "add", "--queue", "q"]])(
  "%s rejects an empty id",
  async (...command) => {
    const { code, stderr } = await dt([...command, "mail", "text", "--id", ""]);
    expect([code, stderr]).toEqual([2, expect.stringContaining("non-empty")]);
  },
);

it("keeps the jobs that have used their attempts, and retries and removes them", async () => {
  await dt(["topic", "create", "cards"]);
  const job = (verb: string, ...rest: string[]) =>
    dt(["job", verb, "cards", ...rest, "--queue", "q"]);
  await Promise.all(["a", "b", "c"].map((id) => job("add", "card", "--id", id)));
  const worker = work("cards", ["--tries", "2", "--retry", "1ms", "--stalls", "0"], "exit 3");
  await expect
    .poll(async () => (await dt(["queue", "list", "cards"])).stdout)
    .toMatch(/^q +0 +0 +3$/mu);
  worker.kill("SIGINT");
  await worker.finished();
  expect((await job("get", "a")).stdout).toMatch(/^failed +2 .* sh exited with 3 /mu);
  expect((await job("retry", "a")).stdout).toBe("retried a\n");
  expect((await job("remove", "b")).stdout).toBe("removed b\n");
  expect((await job("list", "--state", "failed")).stdout).toMatch(/^POSITION.*\n0\/\d +c .*\n$/u);
  expect((await dt(["queue", "status", "cards", "q"])).stdout).toMatch(/^active +1 +0 +0 +0 +1 /mu);
  expect((await dt(["queue", "drain", "cards", "q", "--state", "failed"])).stdout).toBe(
    "removed 1 job\n",
  );
});

it("aborts a running job, shows it afterwards, and stores a schedule with an interval", async () => {
  await dt(["topic", "create", "renders"]);
  await dt(["queue", "set", "renders", "q", "--keep-finished", "1h"]);
  const job = (verb: string, ...rest: string[]) =>
    dt(["job", verb, "renders", ...rest, "--queue", "q"]);
  await job("add", "film", "--id", "a", "--unique", "debounce");
  const worker = work("renders", [], "exec sleep 600");
  await expect.poll(async () => (await job("get", "a")).stdout).toMatch(/^running/mu);
  expect((await job("abort", "a")).stdout).toBe("canceled a\n");
  await expect.poll(async () => (await job("get", "a")).stdout).toMatch(/^canceled +1 /mu);
  expect((await job("list", "--state", "canceled")).stdout).toMatch(/^0\/0 +a /mu);
  worker.kill("SIGINT");
  await worker.finished();
  await dt(["schedule", "set", "renders", "s", "", "--every", "1h", "--overlap", "skip"]);
  expect((await dt(["schedule", "list", "renders"])).stdout).toContain("@every 3600s");
});

it("passes the options of a job from job add and schedule set", async () => {
  await dt(["topic", "create", "limited"]);
  const flags = ["--tries", "2", "--retry", "1s", "--max-retry", "2s", "--job-timeout", "3s"];
  const runAt = new Date(Date.now() + 3_600_000);
  const job = (...rest: string[]) => dt(["job", ...rest, "--queue", "q"]);
  await job("add", "limited", "", "--run-at", runAt.toISOString(), ...flags);
  await dt(["schedule", "set", "limited", "s", "", "--cron", "@yearly", ...flags]);
  const header = JSON.stringify('{"maxTries":2,"retryMs":1000,"maxRetryMs":2000,"timeoutMs":3000}');
  const { stdout } = await job("list", "limited", "--state", "delayed", "-o", "json");
  expect(stdout).toContain(header);
  expect(stdout).toContain(String(runAt.getTime()));
  expect((await dt(["schedule", "list", "limited", "-o", "json"])).stdout).toContain(header);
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
  expect((await schedule("remove", "ticks", "tick")).stderr).toMatch(
    /DT_CLI_NO_JOB.*\n.*dt mq schedule list/u,
  );
});

it("blames the input, and not the cluster, for a schedule that cannot be stored", async () => {
  await dt(["topic", "create", "small", "--max-batch-bytes", "1024"]);
  for (const [args, text] of [
    [["x", "--every", "1h", "--partition", "9"], /has no partition 9/u],
    [["x", "--cron", "0 0 31 2 *"], /DT_MQ_OPTIONS/u],
    [["x".repeat(1200), "--every", "1h"], /13\d\d bytes, but the topic's maxBatchBytes is 1024/u],
    [["x".repeat(20_000), "--every", "1h"], /has 20000 bytes, but .* at most 16384/u],
  ] as const) {
    const { stderr } = await dt(["schedule", "set", "small", "s", ...args]);
    expect(stderr).toMatch(text);
    expect(stderr).not.toContain("dt cluster status");
  }
});

it("reports how many messages an interrupted produce has stored", async () => {
  await dt(["topic", "create", "typed"]);
  const producer = new DtProcess(["mq", "produce", "typed"], { ...place, isTyped: true });
  producer.type("one\ntwo");
  await dt(["consume", "typed", "--follow", "--count", "2"]);
  producer.kill("SIGINT");
  expect(await producer.finished()).toMatchObject({
    code: 130,
    stderr: expect.stringContaining("2 messages are stored: interrupted\n"),
  });
});

it("ends a produce from an idle named pipe at the first signal", async () => {
  await dt(["topic", "create", "piped"]);
  const pipe = join(directory, "pipe");
  execFileSync("mkfifo", [pipe]);
  const producer = new DtProcess(["mq", "produce", "piped", "--file", pipe], place);
  await using input = await open(pipe, "w");
  await input.write("one\n");
  await dt(["consume", "piped", "--follow", "--count", "1"]);
  producer.kill("SIGTERM");
  expect((await producer.finished()).code).not.toBe(0);
});

/** Runs `dt mq` for the queue `q` of a topic, and returns the output. */
function queueOf(topic: string) {
  const done = async (argv: string[]): Promise<string> => {
    const { code, stdout, stderr } = await dt(argv);
    return code === 0 ? stdout : stderr;
  };
  return {
    job: (verb: string, ...argv: string[]) => done(["job", verb, topic, ...argv, "--queue", "q"]),
    queue: (verb: string, ...argv: string[]) => done(["queue", verb, topic, "q", ...argv]),
  };
}

it("adds, lists, promotes and removes jobs, and limits, pauses and drains a queue", async () => {
  await dt(["topic", "create", "steer"]);
  const { job, queue } = queueOf("steer");
  expect(
    await queue("set", "--concurrency", "4", "--rate", "100/1m", "--key-concurrency", "1"),
  ).toMatch(/^active +0 +0 +0 +0 +0 +4 +1 +100\/1m +1h +none$/mu);
  expect(await queue("set", "--concurrency", "none")).toMatch(/ none +1 +100\/1m /u);
  expect(await queue("pause")).toMatch(/^paused /mu);
  const unique = (policy: string) => ["--id", "a", "--unique", policy, "--delay", "1h"];
  expect(await job("add", "first", ...unique("ignore"))).toBe("added 0/0\n");
  expect(await job("add", "second", ...unique("ignore"))).toBe("ignored 0/0\n");
  expect(await job("add", "\u001B[2Jthird", ...unique("replace"))).toBe("replaced 0/2\n");
  expect(await job("list", "--state", "delayed")).toMatch(
    /^0\/2 +a +normal +0 +\S+Z +- +- +[!-~]+third$/mu,
  );
  expect(await job("run", "a")).toBe("promoted a\n");
  await job("add", "fourth", "--priority", "urgent");
  const page = JSON.parse(await job("list", "--count", "1", "-o", "json")) as { cursor: string };
  expect(page).toMatchObject({ jobs: [{ position: "0/2", state: "waiting" }] });
  expect(await job("list", "--cursor", page.cursor)).toMatch(
    /^POSITION.*\n0\/3 +- +urgent .* fourth\n$/u,
  );
  expect(await job("remove", "--at", "0/3")).toBe("removed 0/3\n");
  expect(await job("remove", "--at", "0/3")).toContain("DT_CLI_NO_JOB");
  expect(await job("remove")).toContain("either an id or --at");
  expect(await queue("drain", "--state", "waiting", "delayed")).toBe("removed 1 job\n");
  expect(await queue("resume")).toMatch(/^active +0 +0 /mu);
  expect((await dt(["queue", "status", "steer", "typo"])).stderr).toContain("only q");
  expect((await dt(["job", "add", "steer", "a", "--queue", "typo"])).stderr).toContain("only q");
});

it("postpones a job, returns its result, and retries a dead one", async () => {
  await Promise.all(["sums", "sums-dead"].map((topic) => dt(["topic", "create", topic])));
  const { job } = queueOf("sums");
  const flags = ["--results", "--postpone", "1ms", "--tries", "1", "--dead-letters", "sums-dead"];
  const script =
    'test -e seen || { touch seen; exit 75; }; v=$(cat); test -e "$v" && echo "$v $DT_MQ_TRIES"';
  const worker = work("sums", flags, script);
  expect(await job("add", "seen", "--wait")).toBe("seen 1\n");
  expect(await job("add", "fixed", "--keep-result")).toBe("added 0/1\n");
  expect(await job("result", "0/1")).toContain("DT_MQ_JOB_FAILED");
  expect(await job("list", "--state", "dead")).toMatch(/^0\/1@0\/0 .* sh exited with 1 /mu);
  writeFileSync(join(directory, "fixed"), "");
  expect(await job("retry", "--at", "0/1@0/0")).toBe("retried 0/1@0/0\n");
  expect(await job("result", "0/2", "-o", "json")).toBe('"fixed 1"\n');
  worker.kill("SIGINT");
  expect(await worker.finished()).toMatchObject({ code: 0, stdout: "" });
});

it("asks before a command deletes, reruns or reorders jobs, and only then", async () => {
  const call = (line: string): Promise<Finished> => dt(line.split(" "));
  await call("topic create asks");
  await call("produce asks a b c");
  expect(await call("topic trim asks --partition 0 --before 1")).toMatchObject({ code: 0 });
  await call("queue set asks q");
  await call("job remove asks --queue q --at 0/1");
  expect(await call("topic trim asks --partition 0 --before 1")).toMatchObject({ code: 0 });
  expect(await call("topic alter asks --partitions 1")).toMatchObject({ code: 0 });
  for (const [line, consequence] of [
    ["topic trim asks --partition 0 --before 3", "never run"],
    ["topic alter asks --partitions 2", "move the keys and ids"],
    ["queue delete asks q", "reruns every job"],
  ] as const) {
    expect(await call(line)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(consequence) as string,
    });
    expect(await call(`${line} --yes`)).toMatchObject({ code: 0 });
  }
  expect(await call("topic alter asks --partitions 3")).toMatchObject({ code: 0 });
});
