import { execFile, spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { needs, TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";

const PODS = fileURLToPath(new URL("pods.kit.js", import.meta.url));
/** Private user, mount, network and PID namespaces. All processes in them are killed at the end. */
const OWN = ["--map-root-user", "--mount", "--net", "--pid", "--fork", "--kill-child"];

export const NEEDS_PODS = needs(
  "unshare, ip and permission to create namespaces",
  spawnSync("unshare", [...OWN, "ip", "link", "set", "lo", "up"]).status === 0,
);

/** Runs the scenario of pods.kit.ts on a file of manifests, and returns its observations. With the manifests for `maintenance=true`, it also restores and recovers. */
export async function runPods(
  ...manifests: [normal: string, maintenance?: string]
): Promise<unknown> {
  const argv = [...OWN, process.execPath, PODS, scratchDirectory(), ...(manifests as string[])];
  const { stdout } = await promisify(execFile)("unshare", argv, {
    timeout: 4 * TIMEOUT_MS,
    killSignal: "SIGKILL",
  });
  return JSON.parse(stdout);
}
