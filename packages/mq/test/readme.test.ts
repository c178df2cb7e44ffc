import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { DEFAULT_PARTITION_OPTIONS, type MqFault } from "../src/index.ts";

const read = (path: string): string =>
  readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const reference = read("../../docs/reference/mq.md");

// The type checker rejects missing and unknown codes.
const codes = {
  DT_MQ_BACKLOG_FULL: true,
  DT_MQ_BAD_REPLY: true,
  DT_MQ_BAD_SNAPSHOT: true,
  DT_MQ_BATCH_COUNT: true,
  DT_MQ_BATCH_CRC: true,
  DT_MQ_BATCH_MALFORMED: true,
  DT_MQ_BATCH_NOT_SUPPORTED: true,
  DT_MQ_BATCH_TOO_LARGE: true,
  DT_MQ_CLEANUP_POLICY: true,
  DT_MQ_CLOCK: true,
  DT_MQ_CLOSED: true,
  DT_MQ_CODEC: true,
  DT_MQ_GENERATION: true,
  DT_MQ_GROUP_IN_USE: true,
  DT_MQ_GROUP_PROTOCOL: true,
  DT_MQ_GROUP_UNKNOWN: true,
  DT_MQ_INCOMPLETE: true,
  DT_MQ_JOBS_FULL: true,
  DT_MQ_JOB_FAILED: true,
  DT_MQ_JOB_GONE: true,
  DT_MQ_KEY_REQUIRED: true,
  DT_MQ_LEVEL: true,
  DT_MQ_MEMBER_FENCED: true,
  DT_MQ_MEMBER_UNKNOWN: true,
  DT_MQ_NOT_OWNER: true,
  DT_MQ_NO_SPACE: true,
  DT_MQ_OFFSET_AHEAD: true,
  DT_MQ_OFFSET_TRIMMED: true,
  DT_MQ_OPTIONS: true,
  DT_MQ_PARTITION_UNKNOWN: true,
  DT_MQ_PRODUCER_FENCED: true,
  DT_MQ_PRODUCER_FULL: true,
  DT_MQ_PRODUCER_UNKNOWN: true,
  DT_MQ_QUEUES_FULL: true,
  DT_MQ_QUEUE_TAGS: true,
  DT_MQ_QUEUE_UNKNOWN: true,
  DT_MQ_REQUEST_MALFORMED: true,
  DT_MQ_SCHEDULE_LIMIT: true,
  DT_MQ_SEQUENCE_GAP: true,
  DT_MQ_TIMESTAMP_AHEAD: true,
  DT_MQ_TOPIC_EXISTS: true,
  DT_MQ_TOPIC_INVALID: true,
  DT_MQ_TOPIC_UNKNOWN: true,
  DT_MQ_VALUE_INVALID: true,
} satisfies Record<MqFault["code"], true>;

it("lists every error code once, in order, with an action", () => {
  const section = reference.split("\n## Errors\n")[1]?.split("\n## ")[0] ?? "";
  const rows = section
    .split("\n")
    .filter((line) => line.startsWith("| `DT_"))
    .map((line) => line.split("|").map((cell) => cell.trim()));
  expect(rows.map((row) => row[1])).toEqual(Object.keys(codes).map((code) => `\`${code}\``));
  expect(
    rows.every((row) => row.length === 6 && row.slice(1, -1).every((cell) => cell !== "")),
  ).toBe(true);
});

it("shows the example in the README exactly as it is run", () => {
  expect(read("README.md").replaceAll('"dt/', '"@dt/')).toContain(
    `\`\`\`ts\n${read("examples/embedded.ts")}\`\`\``,
  );
});

it("states the actual topic defaults", () => {
  const rows = new Map(
    reference
      .split("\n")
      .filter((line) => line.startsWith("| `"))
      .map((line) => line.split("|").map((cell) => cell.trim().replaceAll("`", "")))
      .map(([, name = "", , value = ""]) => [name, value]),
  );
  const { maxBatchBytes, retentionMs, retentionBytes } = DEFAULT_PARTITION_OPTIONS;
  expect([rows.get("--retention"), retentionMs]).toEqual(["7 days", 7 * 86_400_000]);
  expect([rows.get("--retention-bytes"), retentionBytes]).toEqual(["none", null]);
  expect([rows.get("--max-batch-bytes"), maxBatchBytes]).toEqual(["1 MiB", 1 << 20]);
});
