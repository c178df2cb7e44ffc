import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { CommandTable } from "@dt/rpc";
import { expect, it } from "vitest";
import type { PartitionGroup } from "./partition-group.ts";
import { PartitionHost } from "./partition-host.ts";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

/** Starts a partition that is already stopped. */
function begin(host: PartitionHost, groupId: number): WeakRef<object> {
  const parts = host.parts();
  parts.commands(new CommandTable(), { groupId, stopped: new Error("deleted") } as PartitionGroup);
  return new WeakRef(parts.stateMachine);
}

it("releases the partitions of deleted topics", async () => {
  const host = new PartitionHost();
  const deleted = [1, 2, 3].map((groupId) => begin(host, groupId));
  begin(host, 4);
  await new Promise(setImmediate);
  collectGarbage();
  expect(deleted.map((each) => each.deref())).toEqual([undefined, undefined, undefined]);
});
