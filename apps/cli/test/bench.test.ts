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
