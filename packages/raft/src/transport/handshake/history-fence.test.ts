import type { PeerInfo } from "@dt/rpc";
import { expect, test } from "vitest";
import type { Configuration } from "../../core/membership/membership.ts";
import { HistoryFence } from "./history-fence.ts";

test("a node that awaits a history is abandoned when that history no longer lists it", () => {
  const members = [1, 2, 3].map((nodeId) => ({ nodeId, host: `host${nodeId}`, port: 7001 }));
  const codes: string[] = [];
  const fence = new HistoryFence({
    onLaterHistory() {},
    onAbandoned: ({ code }) => void codes.push(code),
  });
  const configuration = { members } as unknown as Configuration;
  fence.follow({ nodeId: 3, configuration, status: () => ({ lastIndex: 1 }) });
  const dial = (ids: string) => {
    const capabilities = ["history-start:1000", `history-members:${ids}`];
    return fence.reject({ nodeId: 1, capabilities } as unknown as PeerInfo, members[0]);
  };
  expect([dial("1.2.3"), dial("1.2.3"), codes]).toEqual([null, null, []]);
  expect(dial("1.2")).toMatchObject({ code: "DT_RAFT_WRONG_HISTORY" });
  expect(codes).toEqual(["DT_RAFT_ABANDONED"]);
});
