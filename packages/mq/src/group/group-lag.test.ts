import { expect, test } from "vitest";
import { lagOf, offsetsOf } from "./group-lag.ts";
import { lookupOf } from "./topic-names.ts";

test("the subscribed partitions of both protocols count, even without a commit", () => {
  const topics = lookupOf(
    ["a", "b", "c.1", "d"].map((name) => ({ name, groupIds: [7, 8], maxBatchBytes: 1024 })),
  );
  const subscription = Buffer.from("\0\0\0\0\0\u0001\0\u0001b").toString("base64");
  const group = {
    members: [{ topics: ["c.*"] }],
    classic: { protocolType: "consumer", members: [{ protocols: [["range", subscription]] }] },
    positions: [
      ["a/1", { offset: 3, metadata: "" }],
      ["b/0", { offset: 4, metadata: "" }],
    ],
  } as const;
  expect(Object.fromEntries(offsetsOf(group, topics))).toEqual({
    "a/1": 3,
    "b/0": 4,
    "b/1": null,
    "c.1/0": null,
    "c.1/1": null,
  });
});

test("a lag counts only the messages that the partition has", () => {
  const lags = [null, 2, 7, 12].map((offset) => lagOf(offset, { startOffset: 5, nextOffset: 10 }));
  expect(lags).toEqual([5, 5, 3, 0]);
});
