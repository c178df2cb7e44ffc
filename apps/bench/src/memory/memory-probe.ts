// Preloaded into each server process of `dt bench memory`. Each signal appends a sample to a file.
import { appendFileSync, readFileSync } from "node:fs";
import { getHeapSpaceStatistics } from "node:v8";
import { isMainThread } from "node:worker_threads";

/** The resident bytes of a process. `buffers` also counts garbage and pages that were never touched. */
export type ProcessMemory = Readonly<
  Record<"peak" | "resident" | "program" | "compiled" | "young" | "old" | "buffers", number>
>;

function sample(): ProcessMemory {
  const status = readFileSync("/proc/self/status", "utf8");
  const field = (name: string): number =>
    1024 * Number(new RegExp(`^${name}:\\s*(\\d+)`, "mu").exec(status)?.[1]);
  const heap = { compiled: 0, young: 0, old: 0 };
  for (const { space_name: name, physical_space_size: bytes } of getHeapSpaceStatistics()) {
    const generation = name.startsWith("new") ? "young" : "old";
    heap[name.startsWith("code") ? "compiled" : generation] += bytes;
  }
  return {
    peak: field("VmHWM"),
    resident: field("VmRSS"),
    program: field("RssFile"),
    ...heap,
    buffers: process.memoryUsage().arrayBuffers,
  };
}

if (isMainThread) {
  const file = new URL(import.meta.url).searchParams.get("file") ?? "";
  process.on("SIGWINCH", () => appendFileSync(file, `${JSON.stringify(sample())}\n`));
}
