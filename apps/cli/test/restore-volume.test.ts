import { mkdirSync, readdirSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startBroker } from "@dt/mq/broker";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, expect, test } from "vitest";
import { dt as run } from "./run-dt.kit.ts";

const directory = scratchDirectory(afterAll);
const dt = (...argv: string[]) => run(argv, { cwd: directory, env: {} });

beforeAll(async () => {
  await using broker = await startBroker({ temporary: true });
  await dt("kv", "put", "fruit", "pear", "--endpoints", broker.endpoints);
  await dt("backup", "save", "dt.backup", "--endpoints", broker.endpoints);
});

function newVolume(name: string): string {
  mkdirSync(join(directory, name, "lost+found"), { recursive: true });
  return join(directory, name);
}

function restore(data: string) {
  const node = ["--cluster", "embedded", "--node", "1", "--members", "1=127.0.0.1:7001"];
  return dt("backup", "restore", "dt.backup", "--data", data, ...node);
}

async function fruitIn(dataDir: string): Promise<string> {
  await using broker = await startBroker({ dataDir });
  return (await dt("kv", "get", "fruit", "--endpoints", broker.endpoints)).stdout;
}

test("restores into the root of a new volume without replacing it", async () => {
  const volume = newVolume("new");
  const { ino } = statSync(volume);
  expect(await restore(volume)).toMatchObject({ code: 0, stderr: "" });
  expect(statSync(volume).ino).toBe(ino);
  expect(readdirSync(volume)).toContain("lost+found");
  expect(await fruitIn(volume)).toBe("pear");
  expect((await restore(volume)).stderr).toContain("is not empty");
});

test("restores into the volume of a node that has waited for its initial members", async () => {
  const volume = newVolume("waited");
  writeFileSync(join(volume, "discovery"), "embedded 2\n");
  expect(await restore(volume)).toMatchObject({ code: 0, stderr: "" });
  expect(await fruitIn(volume)).toBe("pear");
});

test("starts no node on an interrupted restore, and can repeat the restore", async () => {
  const volume = newVolume("interrupted");
  await restore(volume);
  mkdirSync(join(volume, ".restoring"));
  renameSync(join(volume, "identity"), join(volume, ".restoring", "identity"));
  await expect(fruitIn(volume)).rejects.toThrow("identity file is missing");
  expect(await restore(volume)).toMatchObject({ code: 0, stderr: "" });
  expect(await fruitIn(volume)).toBe("pear");
});

test.each(["notes.txt", "1"])("leaves a volume that contains %s unchanged", async (name) => {
  const volume = newVolume(`used-${name}`);
  writeFileSync(join(volume, name), "");
  expect((await restore(volume)).stderr).toContain("is not empty");
  expect(readdirSync(volume).toSorted()).toEqual([name, "lost+found"].toSorted());
});
