import { spawnSync } from "node:child_process";
import { needs } from "@dt/test-kit";
import { expect, test } from "vitest";
import { DtProcess } from "./run-dt.kit.ts";

test("dt bench reports an unknown commit and exits with 69", async () => {
  const bench = new DtProcess(["bench", "all", "--against", "no-such-commit"]);
  expect(await bench.exit).toBe(69);
  expect(bench.stderr).toContain("no-such-commit");
});

test("dt bench compare redis reports a missing redis-server", async () => {
  const bench = new DtProcess(["bench", "compare", "redis", "--redis-server", "no-such-redis"]);
  expect(await bench.exit).toBe(69);
  expect(bench.stderr).toContain("no-such-redis is not installed");
  expect(bench.stderr).toContain("apt-get install redis-server");
});

test.each([
  ["log --sync each", "Allowed choices are shared, direct"],
  ["kv --transfers 1.5", "must be an integer"],
])("dt bench rejects %s", async (line, message) => {
  const bench = new DtProcess(["bench", ...line.split(" "), "--help"]);
  const { code, stderr } = await bench.finished();
  expect(stderr).toContain(message);
  expect(code).not.toBe(0);
});

test("dt bench mq --help shows the default of --in-flight for each operation", async () => {
  const { stdout } = await new DtProcess(["bench", "mq", "--help"]).finished();
  expect(stdout.replaceAll(/\s+/gu, " ")).toContain(
    "operations in flight; default: 8 for produce, 1000 for send, 1 for consume, 1000 for work --",
  );
});

const hasHosts =
  spawnSync("unshare", [
    "-rn",
    "sh",
    "-c",
    "ip link add name probe type bridge && ip link add type veth && tc qdisc add dev probe root tbf rate 1mbit burst 9k limit 9k && command -v etcd",
  ]).status === 0;

test.for([
  ["links --seconds 2 --in-flight 10", /"linkShare": 0\.\d/u],
  [
    "compare silence --rounds 1 --election 1500",
    /"dt": \{\s*"gapMs": \d{3}.*"etcd": \{\s*"gapMs": \d{3}/su,
  ],
] as const)(
  "dt bench %s runs on separate hosts",
  needs("--full, etcd and network namespaces", hasHosts && process.env["DT_FULL"] === "1"),
  async ([line, expected]) => {
    const bench = new DtProcess(["bench", ...line.split(" "), "-o", "json"]);
    expect(await bench.finished()).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(expected),
    });
  },
);
