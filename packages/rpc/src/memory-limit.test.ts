import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { cgroupLimitBytes } from "./memory-limit.ts";

const NONE = "9223372036854771712";

test.for<[string, string, Record<string, string>, number]>([
  [
    "a systemd slice",
    "0::/db.slice/dt.service",
    { "db.slice/memory.max": "1000", "db.slice/dt.service/memory.max": "max" },
    1000,
  ],
  ["a throttled parent", "0::/a/b", { "a/memory.high": "500", "a/b/memory.max": "1000" }, 500],
  ["a container's root", "0::/init.scope", { "memory.max": "1000" }, 1000],
  [
    "a parent in cgroup v1",
    "5:cpu,cpuacct:/other\n4:memory:/pod/dt\n0::/",
    {
      "memory/pod/memory.limit_in_bytes": "1000",
      "memory/pod/dt/memory.limit_in_bytes": NONE,
      "memory/other/memory.limit_in_bytes": "1",
    },
    1000,
  ],
  ["no sibling", "0::/a/b", { "a/c/memory.max": "1", "a/b/memory.max": "max" }, Infinity],
  ["no cgroup of another namespace", "0::/../a", { "memory.max": "1" }, Infinity],
])("the memory limit follows %s", ([, membership, files, bytes]) => {
  const root = scratchDirectory();
  expect(cgroupLimitBytes(root)).toBe(Infinity);
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`);
  };
  write("proc/self/cgroup", membership);
  Object.entries(files).forEach(([path, text]) => write(join("sys/fs/cgroup", path), text));
  expect(cgroupLimitBytes(root)).toBe(bytes);
});
