import { describe, expect, test } from "vitest";
import { entries, entriesAfter, ranges } from "../entries.test.kit.ts";
import { HandDriven } from "../hand-driven.test.kit.ts";
import { InputKind } from "../input.ts";
import { MessageKind } from "../message.ts";
import { append, heartbeat } from "../messages.test.kit.ts";

const ALL = Number.MAX_SAFE_INTEGER;

function ack(index: number, fields: object = {}): object {
  return { kind: MessageKind.appendReply, to: 2, accepted: true, index, ...fields };
}

describe("appending entries", () => {
  test("the ack is sent when the entries are durable and echoes the message", () => {
    const node = new HandDriven();
    const batches = entries(1, 1);
    const output = node.receive(append({ term: 1, batches, sentAtMs: 55, readToken: 7 }));
    expect(output.messages).toEqual([]);
    expect(output.write).toMatchObject({
      hardState: { term: 1, vote: 0 },
      truncateFrom: 0,
      batches,
    });
    expect(node.persistAll().messages).toEqual([
      {
        ...ack(2, { from: 1, term: 1, hintIndex: 0, hintTerm: 0, sentAtMs: 55, readToken: 7 }),
        clockMs: 0,
        clockRun: 7,
        promiseMs: 1000,
      },
    ]);
  });

  test("appends of one turn are one write and one ack", () => {
    const node = new HandDriven();
    const [one, two] = entries(1, 2);
    node.feed({
      kind: InputKind.message,
      message: append({ term: 2, batches: [one!], sentAtMs: 5 }),
    });
    node.feed({
      kind: InputKind.message,
      message: append({ term: 2, prevIndex: 1, prevTerm: 1, batches: [two!], sentAtMs: 6 }),
    });
    expect(node.take().write!.batches).toEqual([one, two]);
    expect(node.persistAll().messages).toEqual([expect.objectContaining(ack(2, { sentAtMs: 6 }))]);
  });

  test("acks of pipelined writes are sent in order", () => {
    const node = new HandDriven();
    const [one, two, three] = entries(1, 2, 3);
    node.receive(append({ term: 3, batches: [one!] }));
    node.receive(append({ term: 3, prevIndex: 1, prevTerm: 1, batches: [two!] }));
    node.receive(append({ term: 3, prevIndex: 2, prevTerm: 2, batches: [three!] }));
    expect(node.persistOne().messages).toMatchObject([ack(1)]);
    node.writes.shift();
    expect(node.persistOne().messages).toMatchObject([ack(3)]);
  });

  test("an empty append for durable entries is acknowledged immediately", () => {
    const node = new HandDriven({ log: entries(1, 1) });
    expect(node.receive(append({ prevIndex: 2, prevTerm: 1 })).messages).toMatchObject([ack(2)]);
  });

  test("an ack waits until its term is durable", () => {
    const node = new HandDriven({ log: entries(1, 1) });
    expect(node.receive(append({ term: 2, prevIndex: 2, prevTerm: 1 })).messages).toEqual([]);
    expect(node.persistAll().messages).toMatchObject([ack(2, { term: 2 })]);
  });

  test("a repeated ack of non-durable entries waits for the write that covers them", () => {
    const node = new HandDriven({ hardState: { term: 1 } });
    node.receive(append({ batches: entries(1, 1) }));
    node.receive(append({ batches: entries(1, 1, 1) }));
    expect(node.receive(append({ prevIndex: 2, prevTerm: 1, sentAtMs: 9 })).messages).toEqual([]);
    expect(node.persistOne().messages).toMatchObject([ack(2, { sentAtMs: 9 })]);
    expect(node.persistOne().messages).toMatchObject([ack(3)]);
  });

  test("an ack of an earlier term is dropped", () => {
    const node = new HandDriven();
    node.receive(append({ term: 1, batches: entries(1) }));
    node.receive(heartbeat(2, { from: 3 }));
    expect(node.persistAll().messages).toEqual([]);
  });

  test("duplicates and stragglers change nothing and are acknowledged", () => {
    const log = entries(1, 1, 1, 1, 2, 2);
    const node = new HandDriven({ log });
    for (const message of [
      append({ term: 2, batches: log }),
      append({ term: 2, prevIndex: 1, prevTerm: 1, batches: entriesAfterFirst(2) }),
      append({ term: 2, prevIndex: 5, prevTerm: 2 }),
    ]) {
      const output = node.receive(message);
      expect(output.write).toBeNull();
      expect(output.messages).toHaveLength(1);
      expect(node.core.lastIndex).toBe(6);
    }
  });

  /** Entries 2 and 3 of a log of term 1. */
  function entriesAfterFirst(count: number): ReturnType<typeof entries> {
    return entriesAfter(entries(1)[0]!, ...Array.from({ length: count }, () => 1));
  }

  test("only the new part of an overlapping append is added", () => {
    const node = new HandDriven({ log: entries(1, 1) });
    const output = node.receive(append({ batches: entries(1, 1, 1, 1) }));
    expect(output.write!.truncateFrom).toBe(0);
    expect(ranges(output.write!.batches)).toEqual([[3, 4]]);
  });

  test("an append that leaves a gap is rejected with the follower's last index", () => {
    const node = new HandDriven({ log: entries(1, 1) });
    const output = node.receive(append({ prevIndex: 5, prevTerm: 1, sentAtMs: 8, readToken: 3 }));
    expect(output.messages).toEqual([
      {
        kind: MessageKind.appendReply,
        from: 1,
        to: 2,
        term: 1,
        accepted: false,
        index: 5,
        hintIndex: 2,
        hintTerm: 1,
        sentAtMs: 8,
        readToken: 3,
        clockMs: 0,
        clockRun: 7,
        promiseMs: 1000,
      },
    ]);
  });

  test("an append with a mismatched previous entry is rejected with the last entry that may match", () => {
    const node = new HandDriven({ log: entries(1, 1, 4, 4) });
    const output = node.receive(append({ term: 5, prevIndex: 4, prevTerm: 3 }));
    expect(output.messages).toMatchObject([
      { accepted: false, index: 4, hintIndex: 2, hintTerm: 1 },
    ]);
  });

  test("conflicting entries and all later ones are truncated, also on disk", () => {
    const node = new HandDriven({ log: entries(1, 1, 1, 1) });
    const kept = entries(1, 1)[0]!;
    const output = node.receive(
      append({ term: 3, prevIndex: 2, prevTerm: 1, batches: entriesAfter(kept, 3) }),
    );
    expect(output.write).toMatchObject({ truncateFrom: 3, hardState: { term: 3 } });
    expect(ranges(output.write!.batches)).toEqual([[3, 3]]);
    expect([node.core.lastIndex, node.core.lastTerm, node.core.durableIndex]).toEqual([3, 3, 2]);
    expect(node.persistAll().messages).toMatchObject([ack(3)]);
  });

  test("entries truncated before they were written never reach the disk", () => {
    const node = new HandDriven({ log: entries(1) });
    const first = entries(1)[0]!;
    const stale = entriesAfter(first, 2, 2);
    const fresh = entriesAfter(first, 3);
    node.feed({
      kind: InputKind.message,
      message: append({ term: 2, prevIndex: 1, prevTerm: 1, batches: stale }),
    });
    node.feed({
      kind: InputKind.message,
      message: append({ from: 3, term: 3, prevIndex: 1, prevTerm: 1, batches: fresh }),
    });
    expect(node.take().write).toMatchObject({ truncateFrom: 0, batches: fresh });
    expect(node.persistAll().messages).toMatchObject([{ to: 3, accepted: true, index: 2 }]);
  });

  test("an entry that was replaced and then restored is durable only when rewritten", () => {
    const first = entries(1)[0]!;
    const original = entriesAfter(first, 2);
    const other = entriesAfter(first, 3);
    const node = new HandDriven({ log: [first] });
    node.receive(append({ term: 2, prevIndex: 1, prevTerm: 1, batches: original }));
    node.receive(append({ from: 3, term: 3, prevIndex: 1, prevTerm: 1, batches: other }));
    node.receive(append({ term: 4, prevIndex: 1, prevTerm: 1, batches: original }));
    expect(node.core.tailBatches(2, 2, ALL)).toEqual(original);
    expect(node.persistOne().messages).toEqual([]);
    expect(node.core.durableIndex).toBe(1);
    expect(node.persistOne().messages).toEqual([]);
    expect(node.persistOne().messages).toMatchObject([ack(2, { term: 4 })]);
    expect(node.core.durableIndex).toBe(2);
  });

  test("a leader of an earlier term is rejected with the current term", () => {
    const node = new HandDriven({ hardState: { term: 5 } });
    expect(node.receive(append({ term: 4, batches: entries(4) })).messages).toMatchObject([
      { accepted: false, term: 5 },
    ]);
    expect([node.core.lastIndex, node.core.leaderId]).toEqual([0, 0]);
  });

  test("a response to an earlier term echoes nothing, because the sender may be leader again", () => {
    const node = new HandDriven({ hardState: { term: 5 } });
    const stale = { sentAtMs: 700, readToken: 9 };
    const echoesNothing = [{ term: 5, sentAtMs: -1, readToken: 0 }];
    expect(node.receive(append({ term: 4, ...stale })).messages).toMatchObject(echoesNothing);
    expect(node.receive(heartbeat(4, stale)).messages).toMatchObject(echoesNothing);
    expect(node.receive(heartbeat(5, stale)).messages).toMatchObject([{ term: 5, ...stale }]);
  });

  test("non-consecutive entries stop the group", () => {
    const [, two] = entries(1, 2);
    for (const message of [
      append({ term: 2, batches: [two!] }),
      append({ term: 1, batches: entries(2) }),
    ]) {
      expect(() => new HandDriven().receive(message)).toThrow("are consecutive");
    }
  });
});

describe("the commit index of a follower", () => {
  test("follows the leader's, up to the last entry that the message verified", () => {
    const node = new HandDriven({ log: entries(1, 1, 1, 1) });
    expect(
      node.receive(append({ term: 2, prevIndex: 2, prevTerm: 1, commitIndex: 4 })).commitIndex,
    ).toBe(2);
    node.receive(append({ term: 2, prevIndex: 4, prevTerm: 1, commitIndex: 3 }));
    expect(node.core.commitIndex).toBe(3);
  });

  test("follows heartbeats, never decreases and never exceeds the log", () => {
    const node = new HandDriven({ log: entries(1, 1, 1) });
    node.receive(heartbeat(1, { commitIndex: 2 }));
    node.receive(heartbeat(1, { commitIndex: 1 }));
    expect(node.core.commitIndex).toBe(2);
    node.receive(heartbeat(1, { commitIndex: 9 }));
    expect(node.core.commitIndex).toBe(3);
  });

  test("is not taken from a heartbeat that relies on acks of an earlier run", () => {
    const node = new HandDriven({ log: entries(1, 1, 1), seed: 7 });
    node.receive(heartbeat(2, { commitIndex: 3, clockMs: 90, clockRun: 6 }));
    expect(node.core.commitIndex).toBe(0);
    node.receive(heartbeat(2, { commitIndex: 3, clockMs: 90, clockRun: 7 }));
    expect(node.core.commitIndex).toBe(3);
  });

  test("is not taken from a leader of an earlier term", () => {
    const node = new HandDriven({ log: entries(1, 1), hardState: { term: 3 } });
    node.receive(heartbeat(2, { commitIndex: 2 }));
    node.receive(append({ term: 2, prevIndex: 2, prevTerm: 1, commitIndex: 2 }));
    expect(node.core.commitIndex).toBe(0);
  });

  test("an append below it is acknowledged up to what is committed and durable", () => {
    const node = new HandDriven({ log: entries(1, 1, 1), hardState: { commitIndex: 2 } });
    expect(node.receive(append({ term: 1, prevIndex: 0 })).messages).toMatchObject([ack(2)]);
  });

  test("an append below it is acknowledged immediately even if committed entries are not yet durable", () => {
    const node = new HandDriven({ hardState: { term: 1 } });
    node.receive(append({ batches: entries(1, 1), commitIndex: 2 }));
    expect(node.receive(append({ prevIndex: 0 })).messages).toMatchObject([ack(0)]);
  });

  test("a leader that contradicts it stops the group", () => {
    const setup = { log: entries(1, 1, 1), hardState: { commitIndex: 2 } };
    expect(() =>
      new HandDriven(setup).receive(append({ term: 5, prevIndex: 2, prevTerm: 4 })),
    ).toThrow("every committed entry");
    const first = entries(1)[0]!;
    expect(() =>
      new HandDriven(setup).receive(
        append({ term: 5, prevIndex: 1, prevTerm: 1, batches: entriesAfter(first, 5) }),
      ),
    ).toThrow("never truncated");
  });

  test("the hard state's commit index never exceeds the durable part of the current log", () => {
    const node = new HandDriven({ log: entries(1, 1, 1) });
    const first = entries(1)[0]!;
    const output = node.receive(
      append({
        term: 2,
        prevIndex: 1,
        prevTerm: 1,
        batches: entriesAfter(first, 2, 2),
        commitIndex: 3,
      }),
    );
    expect(output.commitIndex).toBe(3);
    expect(output.write!.hardState).toEqual({ term: 2, vote: 0, commitIndex: 1 });
  });
});

test("heartbeats get an immediate response that echoes their fields", () => {
  const node = new HandDriven();
  const output = node.receive(heartbeat(3, { sentAtMs: 12, readToken: 4 }));
  expect(output.messages).toEqual([
    {
      kind: MessageKind.heartbeatReply,
      from: 1,
      to: 2,
      term: 3,
      sentAtMs: 12,
      readToken: 4,
      wallMs: 1_000_000,
      clockMs: 0,
      clockRun: 7,
      promiseMs: 1000,
      level: 0,
    },
  ]);
  expect(output.roleChange).toMatchObject({ leaderId: 2, term: 3 });
});

test("a heartbeat from the known leader gets a response without a turn and defers other output", () => {
  const node = new HandDriven();
  node.receive(append({ term: 1, batches: entries(1, 1), commitIndex: 0 }));
  node.persistAll();
  const message = heartbeat(1, { commitIndex: 2, readToken: 9, sentAtMs: 5 });
  expect(node.core.answerHeartbeat(message, 3, 3)).toMatchObject({ readToken: 9, sentAtMs: 5 });
  expect(node.take()).toMatchObject({ messages: [], commitIndex: 2 });
  expect(node.core.answerHeartbeat(heartbeat(1, { from: 3 }), 3, 3)).toBeNull();
  expect(node.core.answerHeartbeat(heartbeat(2), 3, 3)).toBeNull();
});
