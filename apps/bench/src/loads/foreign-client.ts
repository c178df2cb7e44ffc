import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { LatencyHistogram } from "../harness/histogram.ts";
import { MachineShare } from "../harness/process-usage.ts";
import { runBuildStep } from "../suites/other-build.ts";
import type { LoadOptions, LoadResult } from "./load.ts";
import { warmUpMs } from "../harness/rounds.ts";

const SOURCES = fileURLToPath(new URL("../../../clients", import.meta.url));

/** Compiles a client into `directory`, and returns its path. */
export async function buildClient(protocol: "kafka" | "etcd", directory: string): Promise<string> {
  const program = join(directory, protocol);
  const command =
    protocol === "kafka"
      ? ["cc", "-O2", "-o", program, "kafka-producer.c", "-lrdkafka"]
      : [
          "GO111MODULE=off",
          "GOPATH=/usr/share/gocode",
          "go",
          "build",
          "-o",
          program,
          "etcd-callers.go",
        ];
  await runBuildStep("env", command, SOURCES);
  return program;
}

/**
 * Runs a compiled client. It prints the lines `start` and `end` around its measurement, then `errors COUNT`, and then
 * one line of `MICROSECONDS COUNT` for each latency.
 */
export async function runClient(
  program: string,
  target: readonly string[],
  pids: readonly number[],
  { inFlight, valueSize, seconds, warmUp }: LoadOptions,
): Promise<LoadResult> {
  // These clients need longer than dt's to connect and to find all leaders.
  const beforeMs = warmUpMs({ warmUp }, Math.min(3000, seconds * 1000));
  const numbers = [inFlight, valueSize, beforeMs, seconds * 1000].map((n) => n.toFixed(0));
  const child = spawn(program, [...target, ...numbers], { stdio: ["ignore", "pipe", "inherit"] });
  const closed = once(child, "close");
  const histogram = new LatencyHistogram();
  let share = new MachineShare(pids);
  let extra: LoadResult["extra"] = {};
  let errors = 0;
  createInterface({ input: child.stdout }).on("line", (line) => {
    const [word, count] = line.split(" ");
    if (word === "start") {
      share = new MachineShare(pids);
    } else if (word === "end") {
      const { serverCores = null, serverMiB = null } = share.toExtra();
      extra = { serverCores, serverMiB };
    } else if (word === "errors") {
      errors = Number(count);
    } else {
      histogram.recordMs(Number(word) / 1000, Number(count));
    }
  });
  await closed;
  if (child.exitCode !== 0) {
    throw new Error(`${program} exited with ${child.exitCode ?? child.signalCode}`);
  }
  return {
    opsPerSec: Math.round(histogram.count / seconds),
    ...histogram.percentiles(),
    errors,
    extra,
  };
}
