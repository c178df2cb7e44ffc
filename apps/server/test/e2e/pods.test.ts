import { fileURLToPath } from "node:url";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, test } from "vitest";
import { NEEDS_PODS, runPods } from "./pods.ts";

const MANIFESTS = fileURLToPath(new URL("../../../../../deploy/kubernetes.yaml", import.meta.url));

test(
  "N13 the pods of the manifests bootstrap once their names resolve, find a moved pod, and replace a lost disk",
  { ...NEEDS_PODS, timeout: 5 * TIMEOUT_MS },
  async () => {
    expect(await runPods(MANIFESTS)).toEqual({
      value: "without 1",
      probes: [200, 200, 200],
      drained: [true, true, true],
      zones: ["zone-0", "zone-1", "zone-2"],
      api: { anonymous: 404, user: 404 },
    });
  },
);
