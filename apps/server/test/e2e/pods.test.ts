import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { makeScramSecret } from "@dt/rpc";
import { TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { NEEDS_PODS, runPods } from "./pods.ts";

const MANIFESTS = fileURLToPath(new URL("../../../../../deploy/kubernetes.yaml", import.meta.url));

test(
  "N13 the pods of the manifests bootstrap once their names resolve, find a moved pod, and replace a lost disk",
  { ...NEEDS_PODS, timeout: 5 * TIMEOUT_MS },
  async () => {
    const users = `node ${await makeScramSecret("secret")}\n`;
    const stringData = { users, "node.password": "secret" };
    const secret = JSON.stringify({ kind: "Secret", metadata: { name: "dt-auth" }, stringData });
    const file = join(scratchDirectory(), "manifests.yaml");
    writeFileSync(file, `${readFileSync(MANIFESTS, "utf8")}\n---\n${secret}`);
    expect(await runPods(file)).toEqual({
      value: "without 1",
      probes: [200, 200, 200],
      drained: [true, true, true],
      zones: ["zone-0", "zone-1", "zone-2"],
      api: { anonymous: 404, user: 404 },
    });
  },
);
