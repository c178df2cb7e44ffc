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
