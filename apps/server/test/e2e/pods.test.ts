import { execFileSync, spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { needs, TIMEOUT_MS } from "@dt/test-kit";
import { expect, test } from "vitest";
import { scratchDirectory } from "./scratch.ts";

const PODS = fileURLToPath(new URL("pods.kit.js", import.meta.url));
/** Private user, mount, network and PID namespaces. All processes in them are killed at the end. */
const OWN = ["--map-root-user", "--mount", "--net", "--pid", "--fork", "--kill-child"];

const canPlay = spawnSync("unshare", [...OWN, "ip", "link", "set", "lo", "up"]).status === 0;

test(
  "N13 the pods of the manifests bootstrap once their names resolve, find a moved pod, and replace a lost disk",
  { ...needs("unshare, ip and permission to create namespaces", canPlay), timeout: 5 * TIMEOUT_MS },
  () => {
    const seen = execFileSync("unshare", [...OWN, process.execPath, PODS, scratchDirectory()], {
      encoding: "utf8",
      timeout: 4 * TIMEOUT_MS,
    });
    expect(JSON.parse(seen)).toEqual({
      value: "without 1",
      probes: [200, 200, 200],
      drained: [true, true, true],
    });
  },
);
