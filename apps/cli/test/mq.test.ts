import { spawn, type ChildProcess } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { text as textIn } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { MqClient } from "@dt/mq";
import { RaftClient } from "@dt/raft";
import { expect, it, onTestFinished } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { OldestStart } from "../src/mq/consume.ts";
import { QUICK, shareCluster } from "./cluster.kit.ts";
import { DT, dt as run, DtProcess, type Finished, type RunOptions } from "./run-dt.kit.ts";

const { cluster, directory } = await shareCluster(QUICK);

function dt(argv: readonly string[], options: RunOptions = {}): Promise<Finished> {
  const all = ["mq", ...argv, "--timeout", "60000"];
  return run(all, { cwd: directory, env: { DT_ENDPOINTS: cluster.endpoints }, ...options });
}

it("creates a topic, and prints the messages that were sent", async () => {
  const created = await dt(["topic", "create", "orders"]);
  expect(created).toMatchObject({ code: CliExit.ok, stderr: "" });
  expect(created.stdout).toMatch(/^orders +1 +3 +7d +none +ready$/mu);

  const sent = await dt(["produce", "orders", "first"]);
  expect(sent).toMatchObject({ code: CliExit.ok, stdout: "partition 0 offset 0\n" });
  const lines = Array.from({ length: 5000 }, (_, at) => `line ${at}`).join("\n");
  expect((await dt(["produce", "orders"], { stdin: lines })).stdout).toBe("5000 messages\n");
  const all = await dt(["consume", "orders"]);
  expect(all).toMatchObject({ code: CliExit.ok, stdout: `first\n${lines}\n` });
  expect((await dt(["consume", "orders", "--from", "4999", "--count", "1"])).stdout).toBe(
    "line 4998\n",
  );

  const described = await dt(["topic", "describe", "orders", "-o", "json"]);
  const { partitions } = JSON.parse(described.stdout) as { partitions: object[] };
  expect(partitions).toMatchObject([{ startOffset: 0, nextOffset: 5001 }]);
  const table = ["topic", "describe", "orders"];
  expect((await dt(table)).stdout).toMatch(/MESSAGES +BYTES\n/u);
  expect((await dt(table, { isTerminal: true })).stdout).toContain("DISK BYTES");
  expect(
    (await dt(["topic", "trim", "orders", "--partition", "0", "--before", "5000"])).stdout,
  ).toBe("partition 0 starts at offset 5000\n");
  expect((await dt(["consume", "orders"])).stdout).toBe("line 4999\n");
});

it("controls only a queue that exists, which dt mq queue set can create", async () => {
  await dt(["topic", "create", "unworked"]);
  for (const command of ["pause", "resume", "drain", "delete"]) {
    const { code, stdout, stderr } = await dt([
      "queue",
      command,
      "unworked",
      "mial",
      ...(command === "delete" ? ["--yes"] : []),
    ]);
    expect(code).toBe(CliExit.notFound);
    expect(stdout + stderr).toContain(command === "delete" ? "no such queue" : "DT_CLI_NO_QUEUE");
  }
  expect((await dt(["queue", "list", "unworked"])).stdout).not.toContain("mial");
  await dt(["queue", "set", "unworked", "mail"]);
  expect((await dt(["queue", "pause", "unworked", "mail"])).stdout).toContain("paused");
});

it("skips a trim that races the start of a consumer, but not a later one", async () => {
  await dt(["topic", "create", "raced"]);
  await dt(["produce", "raced"], { stdin: "a\nb\nc" });
  await using raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: 60_000 });
  await dt(["topic", "trim", "raced", "--partition", "0", "--before", "2"]);
  const start = new OldestStart();
  // The lookup of the oldest message found offset 0 before the trim.
  using consumer = new MqClient(raft).consumer("raced", {
    from: { offset: 0 },
    onSkipped: start.onSkipped,
  });
  const { value: messages } = await consumer.batches()[Symbol.asyncIterator]().next();
  expect(messages).toMatchObject([{ offset: 2 }]);
  start.note(messages ?? []);
  expect(() => start.onSkipped({ topic: "raced", partition: 0, offset: 3, nextOffset: 4 })).toThrow(
    "DT_MQ_OFFSET_TRIMMED",
  );
});

it("accepts its own JSON output as input, byte for byte", async () => {
  await dt(["topic", "create", "copy", "--partitions", "2"]);
  await dt(["produce", "copy", "text", "--key", "k", "--header", "a=b"]);
  writeFileSync(join(directory, "bytes"), Buffer.from([0, 255, 10, 1]));
  await dt(["produce", "copy", "--file", "bytes", "--format", "whole", "--partition", "1"]);
  const binary = {
    keyBase64: "/wE=",
    value: "v",
    headers: { a: "b" },
    headersBase64: { id: "/w==" },
  };
  await dt(["produce", "copy", "--format", "json"], { stdin: JSON.stringify(binary) });
  const printed = await dt(["consume", "copy", "-o", "json"]);
  const messages = printed.stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as object);
  expect(messages).toHaveLength(3);
  expect(messages).toContainEqual(expect.objectContaining(binary));
  expect(messages).toContainEqual(
    expect.objectContaining({ key: "k", value: "text", headers: { a: "b" }, offset: 0 }),
  );
  expect(messages).toContainEqual(
    expect.objectContaining({ valueBase64: "AP8KAQ==", partition: 1 }),
  );

  await dt(["topic", "create", "copy2", "--partitions", "2"]);
  const again = await dt(["produce", "copy2", "--format", "json"], { stdin: printed.stdout });
  expect(again.stdout).toBe("3 messages\n");
  const copied = await dt(["consume", "copy2", "-o", "json"]);
  expect(copied.stdout.replaceAll("copy2", "copy").split("\n").toSorted()).toEqual(
    printed.stdout.split("\n").toSorted(),
  );

  // Command-line options apply to every message.
  await dt(["topic", "create", "copy3"]);
  const named = ["--partition", "0", "--key", "all", "--header", "from=copy"];
  await dt(["produce", "copy3", "--format", "json", ...named], { stdin: printed.stdout });
  const moved = (await dt(["consume", "copy3", "-o", "json"])).stdout.trim().split("\n");
  expect(moved).toHaveLength(3);
  moved.forEach((line) => {
    expect(JSON.parse(line)).toMatchObject({ key: "all", headers: { from: "copy" } });
  });
  expect(moved.filter((line) => line.includes('"a":"b"'))).toHaveLength(2);
});

it("reports how many messages were stored when a later line is invalid", async () => {
  await dt(["topic", "create", "part"]);
  const lines = Array.from({ length: 4500 }, (_, at) => `{"value":"${at}"}\n`).join("");
  const produce = ["produce", "part", "--format", "json"];
  const { code, stderr } = await dt(produce, { stdin: `${lines}bad\n${lines}` });
  expect(code).toBe(CliExit.failed);
  expect(stderr).toMatch(/^dt: DT_CLI_PRODUCE_BROKEN_OFF: 4500 messages are stored: .*line 4501 /u);
  const read = await dt(["consume", "part"]);
  expect(read.stdout.trim().split("\n")).toHaveLength(4500);
  const first = await dt(produce, { stdin: " \nbad" });
  expect(first.code).toBe(CliExit.usage);
  expect(first.stderr).toMatch(/line 2 .*; no messages are stored/u);

  for (const [fields, reason] of [
    [{ partition: 9 }, "DT_MQ_PARTITION_UNKNOWN"],
    [{ key: "k".repeat(1 << 20) }, "DT_MQ_BATCH_TOO_LARGE"],
  ] as const) {
    const bad = JSON.stringify({ value: "", ...fields });
    const stdin = `\uFEFF{"value":"a"}\r\n\r\n{"value":"b"}\r\n${bad}\r\n${lines}`;
    expect((await dt(produce, { stdin })).stderr).toContain(
      `: 2 messages are stored: line 4: ${reason}: `,
    );
  }
  expect((await dt(["consume", "part", "--from", "4500"])).stdout).toBe("a\nb\na\nb\n");
});

it("alters, lists and deletes topics, and reports invalid requests", async () => {
  await dt(["topic", "create", "short", "--retention", "1h"]);
  const more = await dt([
    "topic",
    "alter",
    "short",
    "--partitions",
    "3",
    "--retention-bytes",
    "1GiB",
  ]);
  expect(more.stdout).toMatch(/^short +3 +3 +1h +1GiB +ready$/mu);
  const endless = await dt("topic alter short --retention none --retention-bytes none".split(" "));
  expect(endless.stdout).toMatch(/^short +3 +3 +none +none +ready$/mu);
  const codeOf = async (...argv: string[]): Promise<string> =>
    /DT_[A-Z_]+/u.exec((await dt(argv)).stderr)?.[0] ?? "";
  expect(await codeOf("topic", "create", "short")).toBe("DT_MQ_TOPIC_EXISTS");
  expect(await codeOf("topic", "alter", "short", "--partitions", "2")).toBe("DT_MQ_TOPIC_INVALID");
  expect(await codeOf("topic", "create", "a/b")).toBe("DT_MQ_TOPIC_INVALID");
  expect(await codeOf("topic", "create", "wide", "--replicas", "4")).toBe("DT_MQ_TOPIC_INVALID");
  expect(await codeOf("produce", "none", "x")).toBe("DT_MQ_TOPIC_UNKNOWN");
  expect(await codeOf("consume", "none")).toBe("DT_MQ_TOPIC_UNKNOWN");
  expect(await codeOf("topic", "delete", "short")).toBe("DT_CLI_USAGE");

  await dt(["produce", "short", "old"]);
  expect((await dt(["topic", "delete", "short", "--yes"])).stdout).toBe("deleted short\n");
  expect(await codeOf("consume", "short")).toBe("DT_MQ_TOPIC_UNKNOWN");
  await dt(["topic", "create", "short"]);
  expect(await dt(["consume", "short"])).toMatchObject({ code: CliExit.ok, stdout: "" });
});

it("tails new messages", async () => {
  await dt(["topic", "create", "live"]);
  await dt(["produce", "live", "one", "two", "three"]);
  const argv = ["mq", "tail", "live", "-n", "2"];
  const process = new DtProcess(argv, { env: { DT_ENDPOINTS: cluster.endpoints } });
  await expect.poll(() => process.stdout).toBe("two\nthree\n");
  await dt(["produce", "live", "four"]);
  await expect.poll(() => process.stdout).toBe("two\nthree\nfour\n");
  process.kill("SIGINT");
  expect(await process.exit).not.toBe(0);
});

it("produces from a pipe, and resumes from the committed offset of a consumer group", async () => {
  await dt(["topic", "create", "piped"]);
  const argv = ["mq", "produce", "piped"];
  const process = new DtProcess(argv, { env: { DT_ENDPOINTS: cluster.endpoints }, isTyped: true });
  process.type("one");
  const read = (...options: string[]): Promise<Finished> =>
    dt(["consume", "piped", "--group", "readers", ...options]);
  expect((await read("--count", "1")).stdout).toBe("one\n");
  process.type("two");
  process.type("three");
  expect((await read("--count", "2")).stdout).toBe("two\nthree\n");
  expect((await read("--partition", "0")).stderr).toContain("DT_CLI_USAGE");
});

it("runs a command for each message, and retries it on failure", async () => {
  await dt(["topic", "create", "jobs"]);
  await dt(["topic", "create", "dead"]);
  await dt(["produce", "jobs", "good", "bad", "--tag", "eu"]);
  await dt(["produce", "jobs", "other", "--tag", "us"]);
  const script = 'read word; echo "$word $DT_MQ_TRIES $DT_MQ_PLACE"; test "$word" = good';
  const argv = [
    "mq",
    "work",
    "jobs",
    "--queue",
    "q",
    "--retry",
    "1ms",
    "--tries",
    "2",
    "--tag",
    "eu",
  ];
  const process = new DtProcess([...argv, "--dead-letters", "dead", "--", "sh", "-c", script], {
    env: { DT_ENDPOINTS: cluster.endpoints },
  });
  await expect.poll(async () => (await dt(["consume", "dead"])).stdout).toBe("bad\n");
  await expect
    .poll(async () => (await dt(["queue", "list", "jobs"])).stdout)
    .toMatch(/^q +0 +0 +0$/mu);
  process.kill("SIGINT");
  expect(await process.exit).toBe(0);
  expect(process.stdout.split("\n").toSorted()).toEqual([
    "",
    "bad 1 jobs/0/1",
    "bad 2 jobs/0/1",
    "good 1 jobs/0/0",
  ]);
  expect(process.stderr).toContain("sh exited with 1 at jobs/0/1");
  expect((await dt(["queue", "delete", "jobs", "q", "--yes"])).stdout).toBe("deleted q\n");
  expect((await dt(["queue", "delete", "jobs", "q", "--yes"])).stdout).toBe("no such queue: q\n");
});

it("leaves messages in the queue if the worker cannot process any", async () => {
  await dt(["topic", "create", "kept"]);
  await dt(["topic", "create", "buried"]);
  await dt(["produce", "kept", "one", "two"]);
  const env = { DT_ENDPOINTS: cluster.endpoints };
  const work = (queue: string, ...command: string[]): DtProcess => {
    const argv = ["mq", "work", "kept", "--queue", queue, "--tries", "1"];
    return new DtProcess([...argv, "--dead-letters", "buried", ...command], { env });
  };
  const missing = await work("a", "--", "no-such-command").finished();
  expect(missing).toMatchObject({ code: CliExit.usage });
  expect(missing.stderr).toMatch(/^dt: DT_CLI_FILE: no-such-command: .*ENOENT\n/u);
  const unread = [work("b"), work("c", "--", "cat")];
  unread.forEach((process) => process.closeOutput());
  expect(await unread[0]?.finished()).toMatchObject({ code: CliExit.ok, stderr: "" });
  expect((await unread[1]?.finished())?.stderr).toContain("cat: its output pipe was closed");

  expect((await dt(["consume", "buried"])).stdout).toBe("");
  const { stdout } = await dt(["queue", "list", "kept"]);
  // The second message was never delivered, and the first one is not acknowledged.
  expect(stdout.match(/^[bc] +1 +1 +0$/gmu)).toHaveLength(2);
  // No message was claimed for the missing command.
  expect(stdout).not.toMatch(/^a /mu);
});

it("continues when a command temporarily cannot start, or gets SIGPIPE from its own connection", async () => {
  await dt(["topic", "create", "odd"]);
  const words = Array.from({ length: 100 }, (_, at) => `word ${at}`);
  await dt(["produce", "odd", ...words]);
  const script =
    'case $DT_MQ_TRIES in 1) exit 1;; 2) kill -PIPE $$;; *) read word; echo "$word";; esac';
  const argv = ["mq", "work", "odd", "--queue", "q", "--retry", "1ms", "--concurrency", "100"];
  const limited = ["-c", 'ulimit -n 80; exec "$0" "$@"', process.execPath, DT, ...argv];
  const worker = spawn("sh", [...limited, "--", "sh", "-c", script], {
    env: { ...process.env, DT_ENDPOINTS: cluster.endpoints },
  });
  onTestFinished(() => void worker.kill("SIGKILL"));
  const output = Promise.all([textIn(worker.stdout), textIn(worker.stderr)]);
  await expect
    .poll(async () => (await dt(["queue", "list", "odd"])).stdout)
    .toMatch(/^q +0 +0 +0$/mu);
  worker.kill("SIGINT");
  const [stdout, stderr] = await output;
  expect(stdout.trim().split("\n").toSorted()).toEqual(words.toSorted());
  expect(stderr).toContain("spawn sh EMFILE");
  expect(stderr).toContain("sh exited with SIGPIPE at odd/0/");
});

it("records the results of its other commands before it exits on a closed output pipe", async () => {
  await dt(["topic", "create", "both"]);
  await dt(["produce", "both", "cut", "slow"]);
  const script = `
    read word
    if test "$word" = cut; then echo $$ > cut.new; mv cut.new cut; kill -PIPE $$; fi
    until test -e cut && ! kill -0 $(cat cut) 2> /dev/null; do sleep 0.01; done`;
  const argv = [
    "mq",
    "work",
    "both",
    "--queue",
    "q",
    "--concurrency",
    "2",
    "--",
    "sh",
    "-c",
    script,
  ];
  const env = { DT_ENDPOINTS: cluster.endpoints };
  const { code, stderr } = await new DtProcess(argv, { cwd: directory, env }).finished();
  expect(stderr).toContain("sh: its output pipe was closed");
  expect(code).toBe(CliExit.usage);
  expect((await dt(["queue", "list", "both"])).stdout).toMatch(/^q +0 +1 +0$/mu);
});

it("runs the examples of @dt/mq", async () => {
  const [{ port } = { port: 0 }] = cluster.nodes;
  const example = (name: string): ChildProcess => {
    const file = fileURLToPath(
      new URL(`../../../../packages/mq/examples/${name}.ts`, import.meta.url),
    );
    const child = spawn(process.execPath, [file, String(port)], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    return child;
  };
  const textOf = async (child: ChildProcess, text: string): Promise<void> => {
    for await (const chunk of child.stdout ?? []) {
      if (String(chunk).includes(text)) {
        return;
      }
    }
    throw new Error(`the example has not printed: ${text}`);
  };
  await textOf(example("order"), "stored in partition 0 at offset ");
  await textOf(example("billing"), "anna ordered two apples");
  await textOf(example("mail"), "sent anna a mail about two apples");
});
