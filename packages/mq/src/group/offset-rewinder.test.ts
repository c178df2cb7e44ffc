import { expect, test } from "vitest";
import { ConsumerGroup } from "./consumer-group.ts";
import { OffsetRewinder } from "./offset-rewinder.ts";

/** Version 0 of a subscription to the topic `t`. */
const SUBSCRIPTION = Buffer.from("000000000001000174ffffffff", "hex").toString("base64");

test.for([
  ["restarts all its uncommitted partitions once one has a new history", 1000, [7, 8]],
  ["that has joined after the new history is left alone", 3000, []],
  ["that 0.6.0 has stored is left alone", undefined, []],
] as const)("a Kafka group %s", ([, storedMs, groupIds]) => {
  const topic = { name: "t", groupIds: [7, 8], maxBatchBytes: 1 << 20 };
  const histories = new Map([[7, [{ term: 2 ** 24, offset: 5, timestampMs: 2000 }]]]);
  const rewinder = new OffsetRewinder({
    find: () => topic,
    all: () => [topic],
    histories: () => histories,
  });
  const group = new ConsumerGroup();
  const member = {
    memberId: "m",
    instanceId: "",
    clientId: "",
    clientHost: "",
    sessionTimeoutMs: 1,
    rebalanceTimeoutMs: 1,
    assignment: "",
    protocols: [["range", SUBSCRIPTION] as const],
  };
  group.classic = {
    generation: 1,
    protocolType: "consumer",
    protocol: "range",
    leaderId: "m",
    members: [member],
    ...(storedMs && { storedMs }),
  };
  expect(rewinder.due(group).map(([, position]) => position)).toMatchObject(
    groupIds.map((groupId) => ({ groupId, offset: 0, isLost: true })),
  );
});
