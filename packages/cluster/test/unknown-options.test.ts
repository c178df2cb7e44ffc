import { connect } from "@dt/kv";
import { freePorts } from "@dt/raft/testing/internal";
import { TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { startNode } from "../src/index.ts";

test("an unknown or invalid option is rejected with a remedy, and changes nothing", async () => {
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const options = { clusterId: "test", nodeId: 1, members, dataDir: scratchDirectory() };
  await expect(startNode({ ...options, auth: {} } as typeof options)).rejects.toThrow(
    "auth: unknown option; pass security",
  );
  await using node = await startNode(options);
  await using kv = await connect(`127.0.0.1:${node.port}`, { timeoutMs: TIMEOUT_MS });
  await kv.put("key", "a", { ifAbsent: true, absent: undefined } as object);
  for (const [call, problem] of [
    [() => kv.put("key", "b", { ifRevision: 1 } as object), "ifRevision: unknown option; use cas"],
    [() => kv.delete("key", { ifRevision: 1 } as object), "ifRevision: unknown option; use cas"],
    [() => kv.put("key", "b", { ifAbsent: 1 } as object), "ifAbsent: 1 is not a boolean"],
    [() => kv.leases.list([], { constructor: 1 } as object), "constructor: unknown option"],
  ] as const) {
    await expect(call()).rejects.toMatchObject({
      code: "DT_KV_OPTIONS",
      mayHaveExecuted: false,
      message: expect.stringContaining(problem) as string,
    });
  }
  expect(await kv.get("key")).toMatchObject({ value: Buffer.from("a") });
});
