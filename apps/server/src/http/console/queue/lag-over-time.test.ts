import { expect, it } from "vitest";
import { lagOverTime } from "./lag-over-time.ts";
import { SAMPLE_SECONDS, START } from "./offset-history.ts";

it("sums the partitions, using the highest offset of any replica, without deleted messages", () => {
  const end = { consumerGroup: "", topic: "" };
  const mail = { consumerGroup: "mail", topic: "orders" };
  const series = [
    { ...end, partition: 7, looks: [10, 12], offsets: [100, 150] },
    // From a lagging replica.
    { ...end, partition: 7, looks: [10, 13], offsets: [90, 150] },
    { ...end, partition: 8, looks: [10], offsets: [5] },
    { ...mail, partition: 0, looks: [11, 13], offsets: [80, 150] },
    { ...mail, partition: 1, looks: [12], offsets: [2] },
  ];
  expect(lagOverTime(series, [7, 8], 10, 14)).toEqual({
    times: [10, 11, 12, 13].map((look) => look * SAMPLE_SECONDS),
    consumers: [{ group: "mail", lags: [null, 20, 73, 3] }],
  });
  const trimmed = [...series, { ...end, topic: START, partition: 7, looks: [12], offsets: [140] }];
  expect(lagOverTime(trimmed, [7, 8], 11, 13).consumers[0]?.lags).toEqual([20, 13]);
  expect(lagOverTime([], [7], 10, 12).consumers).toEqual([]);
});
