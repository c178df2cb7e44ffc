import { expect, test } from "vitest";
import { RaftError } from "../../errors.ts";
import { problemsOf } from "./config-check.ts";

test.each([
  ["10.0.0.2", "10.0.0.2:7001"],
  ["::1", "[::1]:7001"],
])("a not-leader error includes the address of a leader at %s", (host, address) => {
  const leader = { nodeId: 2, host, port: 7001 };
  const error = new RaftError({ code: "DT_RAFT_NOT_LEADER", leader });
  expect(error.message).toContain(`the leader is node 2 at ${address}`);
});

test("a duplicate member address is reported in its input form", () => {
  const active = {
    index: 1,
    term: 1,
    voters: [1],
    nextVoters: [],
    observers: [],
    nextObservers: [],
    removed: [],
    prepareIndex: 0,
    leavesByItself: false,
    isAbort: false,
    members: [{ nodeId: 1, host: "::1", port: 7001 }],
  };
  const next = { voters: [1, 2], observers: [] };
  const members = [{ nodeId: 2, host: "::1", port: 7001 }];
  expect(problemsOf(active, { next, members })).toEqual([
    "node 2: [::1]:7001 is also the address of node 1",
  ]);
});
