import { chmod, mkdir, mkdtemp, readdir, rm, stat, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { DataDirectory } from "../src/directory/data-directory.ts";
import { DirectoryLock } from "../src/directory/directory-lock.ts";
import { Child } from "./child-process.ts";

async function newDirectory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "locked-"));
  onTestFinished(() => rm(path, { recursive: true }));
  return path;
}

function start(path: string): Child {
  const child = new Child("locking-child.js", [path]);
  onTestFinished(() => child.kill());
  return child;
}

async function tryAgain(child: Child): Promise<string | undefined> {
  const count = child.lines.length + 1;
  child.writeLine();
  await child.untilLines(count);
  return child.lines[count - 1];
}

function open(path: string): Promise<DataDirectory> {
  return DataDirectory.open({ path, clusterId: "lock", nodeId: 1 });
}

test("D20 a second process is rejected with the owner's process id", async () => {
  const path = await newDirectory();
  const owner = start(path);
  await owner.untilLines(1);
  expect(owner.lines).toEqual(["owned"]);
  await expect(open(path)).rejects.toMatchObject({
    code: "DT_LOG_IN_USE",
    fault: { directory: path, pid: owner.pid },
  });
  await owner.end();
});

test("D20 a stopped process keeps its lock", async () => {
  const path = await newDirectory();
  const owner = start(path);
  await owner.untilLines(1);
  owner.signal("SIGSTOP");
  await expect(open(path)).rejects.toMatchObject({ code: "DT_LOG_IN_USE" });
  owner.signal("SIGCONT");
});

test("D20 a crash releases the directory immediately, and leaves no stale lock", async () => {
  const path = await newDirectory();
  for (let round = 0; round < 3; round++) {
    const owner = start(path);
    await owner.untilLines(1);
    expect(owner.lines).toEqual(["owned"]);
    await owner.kill();
  }
  const directory = await open(path);
  expect(await readdir(join(path, "LOCK"))).toHaveLength(1);
  await directory.close();
  expect(await readdir(join(path, "LOCK"))).toEqual([]);
});

test("D20 at most one of several racing processes gets a directory", async () => {
  const path = await newDirectory();
  let owner: Child | undefined = start(path);
  await owner.untilLines(1);
  const contenders: Child[] = [];
  for (let round = 0; round < 6; round++) {
    // New contenders start while the owner lives. Then it crashes, and all of them try at once.
    while (owner !== undefined && contenders.length < 5) {
      contenders.push(start(path));
    }
    await Promise.all(contenders.map((child) => child.untilLines(1)));
    await owner?.kill();
    const outcomes = await Promise.all(contenders.map(tryAgain));
    const rejections = outcomes.filter((outcome) => outcome !== "owned");
    expect(outcomes.length - rejections.length).toBeLessThanOrEqual(1);
    const expected = contenders.map(({ pid }) => `DT_LOG_IN_USE ${pid}`);
    rejections.forEach((outcome) => expect(expected).toContain(outcome));
    owner = outcomes.includes("owned")
      ? contenders.splice(outcomes.indexOf("owned"), 1)[0]
      : undefined;
  }
});

test("D20 exactly one of several racing opens in one process gets a directory", async () => {
  const path = await newDirectory();
  for (let round = 0; round < 10; round++) {
    const results = await Promise.allSettled(Array.from({ length: 6 }, () => open(path)));
    const opened = results.filter((result) => result.status === "fulfilled");
    expect(opened).toHaveLength(1);
    await opened[0]?.value.close();
  }
});

test("a stale claim does not lock, even if its process id has been reused", async () => {
  const path = await newDirectory();
  // A crash leaves a socket without a listener. Its process id is now that of this test.
  const lock = join(path, "LOCK");
  await mkdir(lock);
  const child = start(path);
  await child.untilLines(1);
  await child.kill();
  const [stale = ""] = await readdir(lock);
  expect(stale.startsWith(`${child.pid}-`)).toBe(true);
  const { rename } = await import("node:fs/promises");
  await rename(join(lock, stale), join(lock, `${process.pid}-0123456789abcdef`));
  await (await open(path)).close();
});

test("a path longer than a socket address can be locked", async () => {
  const base = await newDirectory();
  const path = join(base, "long-".repeat(40));
  const directory = await open(path);
  await expect(open(path)).rejects.toMatchObject({ code: "DT_LOG_IN_USE" });
  await directory.close();
});

test("a path of any length can be locked without descriptor paths, and both methods exclude each other", async () => {
  const base = await newDirectory();
  const path = join(base, "long-".repeat(40), "näher-".repeat(20));
  await mkdir(path, { recursive: true });
  const links = join(base, "t");
  await mkdir(links);
  vi.stubEnv("TMPDIR", links);
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [first, second] of [
    ["darwin", "linux"],
    ["linux", "darwin"],
    ["darwin", "darwin"],
  ] as const) {
    const lock = await DirectoryLock.acquire(path, first);
    await expect(DirectoryLock.acquire(path, second)).rejects.toMatchObject({
      code: "DT_LOG_IN_USE",
      fault: { pid: process.pid },
    });
    await lock.release();
    expect(await readdir(join(path, "LOCK"))).toEqual([]);
  }
  expect(await readdir(links)).toEqual([]);
});

test("a data directory is made private, even if it was accessible to other users", async () => {
  const base = await newDirectory();
  const path = join(base, "data");
  const modeOf = async (name: string): Promise<string> =>
    ((await stat(join(path, name))).mode & 0o777).toString(8);
  for (const extra of [null, null, "notes"]) {
    if (extra !== null) {
      await writeFile(join(path, extra), "not the node's", { mode: 0o644 });
    }
    const data = await open(path);
    await data.log(1).open();
    const own = ["1", "1/log", "LOCK", "identity", "1/status"];
    const rest = extra === null ? "700" : "755";
    expect([await modeOf("."), ...(await Promise.all(own.map(modeOf)))]).toEqual([
      rest,
      "700",
      "700",
      "700",
      "600",
      "600",
    ]);
    await data.close();
    await chmod(path, 0o755);
    await chmod(join(path, "1"), 0o755);
    await chmod(join(path, "identity"), 0o644);
  }
  expect(await modeOf("notes")).toBe("644");
});

test("a contender that withdraws lets a waiting contender proceed", async () => {
  const path = await newDirectory();
  const lock = join(path, "LOCK");
  await mkdir(lock);
  // A live, undecided claim with a higher name, which withdraws when it is probed.
  const other = createServer((socket) => {
    other.close();
    socket.destroy();
  });
  await new Promise<void>((resolve) => {
    other.listen(join(lock, "999999999-ffffffffffffffff"), resolve);
  });
  await (await open(path)).close();
});
