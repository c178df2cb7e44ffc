import { expect, it } from "vitest";
import * as kv from "../src/index.ts";

it("exports these names and no others", () => {
  expect(Object.keys(kv).toSorted()).toEqual([
    "KvClient",
    "KvCommand",
    "KvElection",
    "KvError",
    "KvLeadership",
    "KvLock",
    "KvStateMachine",
    "KvWatch",
    "Releases",
    "Settings",
    "acquireLock",
    "addKvCommands",
    "connect",
    "connectSettings",
    "isDtError",
    "onChange",
    "openSettings",
    "treeMemory",
    "tryLock",
  ]);
});
