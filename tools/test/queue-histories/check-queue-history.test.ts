import { describe, expect, it } from "vitest";
import { checkQueueHistory } from "../../src/queue-histories/check-queue-history.ts";
import { parseQueueHistory } from "../../src/queue-histories/parse-queue-history.ts";
import type { QueueEvent } from "../../src/queue-histories/queue-event.ts";

const sent = (value: string, offset: number, more: object = {}): QueueEvent => ({
  event: "send",
  producer: "p",
  key: null,
  value,
  outcome: "ok",
  partition: "t/0",
  offset,
  ...more,
});
const read = (value: string, offset: number, consumer = "c"): QueueEvent => ({
  event: "read",
  consumer,
  partition: "t/0",
  offset,
  value,
});
const moved: QueueEvent = { event: "move", consumer: "c", partition: "t/0" };

describe("queue histories", () => {
  it("accepts in-order reads, and rereads after a seek", () => {
    const unknown = sent("c", 0, { outcome: "unknown" });
    const failed = sent("d", 0, { outcome: "failed" });
    const sends = [sent("a", 0), sent("b", 1), unknown, failed];
    const reads = [read("a", 0), read("b", 1), moved, read("b", 1), read("c", 2)];
    expect(checkQueueHistory([...sends, ...reads])).toEqual([]);
  });

  it("accepts redelivery after an assignment and rejects skipped messages", () => {
    const sends = [0, 1, 2, 3].map((at) => sent(`m${at}`, at));
    const got = (consumer: string, at: number): QueueEvent =>
      Object.assign(read(`m${at}`, at, consumer), { group: "g" });
    const gives = (consumer: string): QueueEvent => ({ event: "give", consumer, partition: "t/0" });
    const begins = [gives("c"), got("c", 0), got("c", 1)];
    const good = [...begins, gives("d"), got("d", 0), got("d", 1), got("d", 2), got("d", 3)];
    expect(checkQueueHistory([...sends, ...good])).toEqual([]);
    const others = [0, 1, 2, 3].map((at) => read(`m${at}`, at, "other"));
    const problemsOf = (...events: QueueEvent[]): string[] =>
      checkQueueHistory([...sends, ...others, ...begins, ...events]);
    expect(problemsOf(gives("d"), got("d", 3))).toEqual([
      "d read offset 3 of t/0, but group g skipped offset 2",
    ]);
    expect(problemsOf(got("c", 0))).toEqual(["c read offset 0 of t/0 when 2 was next"]);
    expect(problemsOf(got("d", 2))).toEqual([
      "d read offset 2 of t/0, which g has not assigned to it",
    ]);
    const sought: QueueEvent = { ...moved, group: "g", offset: 3 };
    expect(problemsOf(sought, gives("d"), got("d", 3))).toEqual([]);
    expect(problemsOf(sought, got("c", 0))).toEqual([]);
  });

  it.each([
    ["a lost message", [sent("a", 0)], "a was acknowledged at t/0/0 but never read"],
    [
      "two messages at one position",
      [sent("a", 0), sent("b", 0), read("a", 0), read("b", 0, "d")],
      "t/0/0 holds both a and b",
    ],
    [
      "a duplicated message",
      [sent("a", 0), read("a", 0), read("a", 1)],
      "a is at t/0/0 and at t/0/1",
    ],
    [
      "a failed send that is read",
      [sent("a", 0, { outcome: "failed" }), read("a", 0)],
      "a was read but its send failed",
    ],
    ["a message that was never sent", [read("a", 0)], "a was read but never sent"],
    [
      "a wrong order",
      [sent("a", 1), sent("b", 0), read("b", 0), read("a", 1)],
      "b was sent after a but precedes it in t/0",
    ],
    [
      "a gap",
      [sent("a", 0), sent("b", 2), read("a", 0), read("b", 2)],
      "c read offset 2 of t/0 when 1 was next",
    ],
    [
      "a reread without a seek",
      [sent("a", 0), sent("b", 1), read("a", 0), read("b", 1), read("a", 0)],
      "c read offset 0 of t/0 when 2 was next",
    ],
  ] as const)("reports %s", (_name, events, problem) => {
    expect(checkQueueHistory(events)).toContain(problem);
  });

  it("parses one event per line and reports the number of an invalid line", () => {
    const events = [sent("a", 0), read("a", 0), moved];
    const lines = events.map((event) => JSON.stringify(event));
    expect(parseQueueHistory(`${lines.join("\n\n")}\n`)).toEqual(events);
    for (const wrong of ["{", "1", "{}", '{"event":"read","consumer":"c","value":"a"}']) {
      expect(() => parseQueueHistory(`${lines[0]}\n${wrong}`)).toThrow("line 2: ");
    }
  });
});

describe("histories of a compacted partition", () => {
  const sends = [
    sent("a1", 0, { key: "a" }),
    sent("b1", 1, { key: "b" }),
    sent("a2", 2, { key: "a" }),
    sent("no b", 3, { key: "b", tombstone: true }),
    sent("keyless", 4),
    sent("c1", 5, { key: "c" }),
  ];
  const values = ["a1", "b1", "a2", "no b", "keyless", "c1"];
  const check = (...offsets: number[]): string[] =>
    checkQueueHistory([
      { event: "compact", partition: "t/0" },
      ...sends,
      { event: "move", consumer: "c", partition: "t/0", offset: 0 },
      ...offsets.map((at) => read(values[at] ?? "", at)),
    ]);

  it("accepts gaps for superseded messages and expired tombstones", () => {
    expect([check(2, 4, 5), check(0, 2, 3, 4, 5), check(1, 2, 3, 4, 5)]).toEqual([[], [], []]);
  });

  it("finds a lost latest message, a lost message without a key, and a deleted value that remains", () => {
    expect(check(4, 5)).toEqual([
      "a2 was acknowledged at t/0/2 but never read",
      "c read offset 4 of t/0 when 2 was next",
    ]);
    expect(check(2, 5)).toContain("c read offset 5 of t/0 when 4 was next");
    expect(check(1, 2, 4, 5)).toEqual(["c read offset 4 of t/0 when 3 was next"]);
  });
});
