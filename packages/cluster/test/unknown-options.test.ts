import { connect } from "@dt/kv";
import { freePorts } from "@dt/raft/testing/internal";
import { TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test, vi } from "vitest";
import { startNode } from "../src/index.ts";

test("an unknown option causes one warning with a remedy, and known options cause none", async () => {
  using emit = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const options = { clusterId: "test", nodeId: 1, members, dataDir: scratchDirectory(), auth: {} };
  await using node = await startNode(options);
  await using kv = await connect(`127.0.0.1:${node.port}`, { timeoutMs: TIMEOUT_MS });
  await kv.put("key", "a", { ifAbsent: true });
  for (const value of ["b", "c"]) {
    await kv.put("key", value, { ifRevision: 1, absent: undefined } as object);
  }
  expect(
    emit.mock.calls
      .filter(([, type]) => String(type as unknown) === "OptionWarning")
      .map(([message]) => message),
  ).toEqual([
    "the option auth of startNode is ignored; pass security: serviceSecurity({ … })",
    "the option ifRevision of KvClient.put is ignored; use cas or txn",
  ]);
});
