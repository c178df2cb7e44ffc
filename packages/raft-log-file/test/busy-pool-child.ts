// Writes to a file while the process is slowed in three ways. Prints each phase and each warning.
import { execFileSync } from "node:child_process";
import { pbkdf2 } from "node:crypto";
import { closeSync, openSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { writeFrom } from "../src/fs/file-io.ts";
import { nodeFileSystem } from "../src/index.ts";

const [path = ""] = process.argv.slice(2);
const print = (line: string): void => void process.stdout.write(`${line}\n`);
const file = await nodeFileSystem.open(join(path, "file"), "create");
const write = (): Promise<void> => writeFrom(file, Buffer.alloc(1), 0, 1, 0);
const warnings: Error[] = [];
process.removeAllListeners("warning").on("warning", (warning) => {
  warnings.push(warning);
  print(String(warning));
});

// Opening a pipe without a writer blocks a thread, as a stalled disk does.
const pipe = join(path, "pipe");
execFileSync("mkfifo", [pipe]);
const stalled = Array.from({ length: 64 }, async () => (await open(pipe, "r")).close());
stalled.push(write());
await sleep(1200);
const writer = openSync(pipe, "w");
await Promise.all(stalled);
closeSync(writer);
await write();
print("stalled disk");

for (let turn = 0; turn < 3; turn++) {
  await Promise.all([write(), sleep(1)]);
  for (const endMs = performance.now() + 600; performance.now() < endMs;) {
    Math.random();
  }
}
await write();
print("busy event loop");

const hash = (): Promise<Buffer> => promisify(pbkdf2)("password", "salt", 30_000, 32, "sha512");
let count = 16;
const burst = (): Promise<unknown> =>
  Promise.all([...Array.from({ length: count }, hash), write()]);
while (warnings.length === 0 && count < 1024) {
  count *= 2;
  await burst();
}
await burst();
print("hashing");
