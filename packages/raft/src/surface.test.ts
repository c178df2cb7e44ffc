import assert from "node:assert/strict";
import { describe, test } from "vitest";
import * as raft from "./index.ts";

describe("the public API", () => {
  test("has exactly the expected exports", () => {
    assert.deepEqual(Object.keys(raft).toSorted(), [
      "BatchBuilder",
      "COMPACTED_CODE",
      "EntryType",
      "KNOWN_FEATURE_LEVEL",
      "MemoryLog",
      "MemorySnapshotStore",
      "MemoryWitnessStore",
      "MessageKind",
      "NEW_WITNESS",
      "NO_SPACE_CODE",
      "RaftAdmin",
      "RaftClient",
      "RaftError",
      "RaftGroup",
      "RaftServer",
      "Role",
      "SNAPSHOT_DAMAGED_CODE",
      "SNAPSHOT_NOT_FOUND_CODE",
      "asServiceError",
      "createGroupClient",
      "createStateMachine",
      "failRequest",
      "forceMembers",
      "isDtError",
      "laterEnd",
      "planForcedMembers",
      "storedConfig",
    ]);
  });
});
