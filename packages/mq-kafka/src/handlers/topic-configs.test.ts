import { DEFAULT_PARTITION_OPTIONS } from "@dt/mq";
import { expect, it } from "vitest";
import { changeTopicConfigs, readTopicConfigs } from "./topic-configs.ts";

const read = (...configs: [string, string | null][]): ReturnType<typeof readTopicConfigs> =>
  readTopicConfigs(configs.map(([name, value]) => ({ name, value })));

it("reads supported configs and ignores the others", () => {
  expect(read()).toEqual({});
  expect(
    read(
      ["cleanup.policy", "delete"],
      ["retention.ms", "60000"],
      ["retention.bytes", "-1"],
      ["max.message.bytes", "2097152"],
      ["min.insync.replicas", "2"],
      ["toString", "1"],
      ["retention.ms", null],
    ),
  ).toEqual({ retentionMs: 60_000, retentionBytes: null, maxBatchBytes: 2_097_152 });
});

it("rejects compaction and non-numeric values", () => {
  expect(read(["cleanup.policy", "compact"])).toContain("compact is not supported");
  expect(read(["cleanup.policy", "compact,delete"])).toContain("is not supported");
  expect(read(["retention.ms", "a week"])).toContain("a week is not an integer");
});

it("changes the named configs, and resets the others in a full replacement", () => {
  const bytes = { name: "retention.bytes", value: "2097152" };
  expect(changeTopicConfigs([{ ...bytes, operation: 0 }])).toEqual({ retentionBytes: 2_097_152 });
  expect(changeTopicConfigs([{ ...bytes, operation: 1 }])).toEqual({ retentionBytes: null });
  expect(changeTopicConfigs([bytes])).toEqual({
    ...DEFAULT_PARTITION_OPTIONS,
    retentionBytes: 2_097_152,
  });
});

it("rejects changes that would have no effect", () => {
  const change = { name: "min.insync.replicas", value: "2", operation: 0 };
  expect(changeTopicConfigs([change])).toContain("min.insync.replicas: unsupported topic config");
  expect(changeTopicConfigs([{ ...change, name: "retention.ms", operation: 2 }])).toContain(
    "append and subtract are not supported",
  );
});
