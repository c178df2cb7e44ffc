import { describe, expect, test } from "vitest";
import { entries } from "../entries.test.kit.ts";
import { HandDriven, sentTo } from "../hand-driven.test.kit.ts";
import { InputKind } from "../input.ts";
import { MessageKind } from "../message.ts";
import { accepted, heartbeatReply, rejected } from "../messages.test.kit.ts";
import { ProgressState } from "./progress.ts";
import { appends, leaderOfTwo, progressOf, sentRanges } from "./replication.test.kit.ts";

describe("a follower with callers waiting for commits", () => {
  const awaited = { isCommitAwaited: true };

  test("is notified once if nothing else is sent to it", () => {
    const node = leaderOfTwo();
    node.propose();
    node.receive(accepted(1, 2, awaited));
    expect(sentTo(node.persistAll().messages, 2)).toMatchObject([
      { kind: MessageKind.heartbeat, commitIndex: 2 },
    ]);
    expect(node.tick().messages).toEqual([]);
  });

  test("gets the commit index with entries that are sent in the same turn", () => {
    const node = leaderOfTwo();
    node.propose();
    node.persistAll();
    node.feed({ kind: InputKind.message, message: accepted(1, 2, awaited) });
    expect(sentTo(node.propose().messages, 2)).toMatchObject([
      { kind: MessageKind.append, commitIndex: 2 },
    ]);
  });

  test("is not notified of entries that it lacks", () => {
    const node = leaderOfTwo();
    node.receive(accepted(1, 1, awaited));
    node.propose();
    node.persistAll();
    expect(sentTo(node.receive(accepted(1, 2, { from: 3 })).messages, 2)).toEqual([]);
    expect(sentTo(node.receive(accepted(1, 2, awaited)).messages, 2)).toMatchObject([
      { kind: MessageKind.heartbeat, commitIndex: 2 },
    ]);
  });
});

describe("replicating", () => {
  test("appends are pipelined", () => {
    const node = leaderOfTwo();
    expect(sentRanges(node.propose())).toEqual([[[2, 2]]]);
    expect(sentRanges(node.propose())).toEqual([[[3, 3]]]);
    expect(progressOf(node, 2)).toMatchObject({ matchIndex: 1, nextIndex: 4, inflightAppends: 2 });
    node.receive(accepted(1, 3));
    expect(progressOf(node, 2)).toMatchObject({ matchIndex: 3, inflightAppends: 0 });
  });

  test("a full window pauses replication, heartbeat replies trigger one empty append, and an ack resumes it", () => {
    const node = leaderOfTwo({ options: { windowAppends: 4 } });
    const outputs = Array.from({ length: 7 }, () => node.propose());
    expect(outputs.map((output) => appends(output).length)).toEqual([1, 1, 1, 1, 0, 0, 0]);
    for (let i = 0; i < 3; i++) {
      node.tick(100);
      const asked = appends(node.receive(heartbeatReply(1)));
      expect(asked).toMatchObject([{ prevIndex: 5, batches: [] }]);
      expect(progressOf(node, 2).inflightAppends).toBe(4);
    }
    expect(appends(node.propose())).toEqual([]);
    expect(sentRanges(node.receive(accepted(1, 2)))).toEqual([
      [
        [6, 6],
        [7, 7],
        [8, 8],
        [9, 9],
      ],
    ]);
  });

  test("heartbeat rounds for reads trigger at most one empty append per interval", () => {
    const node = leaderOfTwo();
    node.propose();
    node.tick(100);
    const counts: number[] = [];
    for (let token = 1; token <= 5; token++) {
      node.read(token);
      counts.push(appends(node.receive(heartbeatReply(1, { readToken: token }))).length);
    }
    expect(counts).toEqual([1, 0, 0, 0, 0]);
  });

  test("no empty append is sent together with entries", () => {
    const node = leaderOfTwo();
    node.propose();
    node.tick(100);
    node.feed({ kind: InputKind.message, message: heartbeatReply(1) });
    expect(sentRanges(node.propose())).toEqual([[[3, 3]]]);
  });

  test("no empty append is sent to an up-to-date follower", () => {
    const node = leaderOfTwo();
    expect(appends(node.receive(heartbeatReply(1)))).toEqual([]);
  });

  test("no empty append follows entries that were sent less than an interval ago", () => {
    const node = leaderOfTwo();
    node.tick(100);
    node.propose();
    node.tick(99);
    expect(appends(node.receive(heartbeatReply(1)))).toEqual([]);
  });

  test("an acknowledgement of committed entries produces no output", () => {
    const node = leaderOfTwo();
    node.propose();
    node.persistAll();
    node.receive(accepted(1, 2, { from: 3 }));
    node.feed({ kind: InputKind.message, message: accepted(1, 2) });
    expect(node.core.hasOutput).toBe(false);
  });

  test("the next heartbeat detects lost appends", () => {
    const node = leaderOfTwo();
    node.propose();
    node.propose();
    node.tick(100);
    expect(appends(node.receive(heartbeatReply(1)))).toMatchObject([{ prevIndex: 3, batches: [] }]);
    const output = node.receive(rejected(1, 3, 1, 1));
    expect(appends(output)).toMatchObject([{ prevIndex: 1 }]);
    expect(sentRanges(output)).toEqual([
      [
        [2, 2],
        [3, 3],
      ],
    ]);
  });

  test("consecutive rejections move the next index back only once", () => {
    const node = leaderOfTwo();
    for (let i = 0; i < 5; i++) {
      node.propose();
    }
    expect(appends(node.receive(rejected(1, 2, 1, 1)))).toHaveLength(1);
    for (const prevIndex of [3, 4, 5]) {
      expect(appends(node.receive(rejected(1, prevIndex, 1, 1)))).toEqual([]);
    }
    expect(progressOf(node, 2)).toMatchObject({ state: ProgressState.probe, nextIndex: 2 });
  });

  test("a late rejection of an index that has since matched changes nothing", () => {
    const node = leaderOfTwo();
    node.propose();
    node.propose();
    node.receive(accepted(1, 2));
    expect(node.receive(rejected(1, 2, 1, 1)).messages).toEqual([]);
    expect(progressOf(node, 2)).toMatchObject({
      state: ProgressState.replicate,
      matchIndex: 2,
      nextIndex: 4,
    });
  });

  test("an ack of more than was sent, or of less than is known, changes nothing", () => {
    const node = leaderOfTwo();
    node.propose();
    node.receive(accepted(1, 99));
    expect(progressOf(node, 2).matchIndex).toBe(1);
    node.receive(accepted(1, 2));
    node.receive(accepted(1, 1));
    expect(progressOf(node, 2)).toMatchObject({ matchIndex: 2, nextIndex: 3 });
  });

  test("replies of an earlier term change nothing", () => {
    const node = new HandDriven({ log: entries(3) });
    node.win();
    node.receive(accepted(3, 2));
    node.receive(rejected(3, 1, 0, 0));
    expect(progressOf(node, 2)).toMatchObject({ matchIndex: 0, nextIndex: 2 });
  });

  test("R10 the byte limit also closes the window, but admits one oversized entry", () => {
    const node = leaderOfTwo({ options: { windowBytes: 1000, maxAppendBytes: 800 } });
    node.propose(node.nextBatch(1, 3000));
    expect(progressOf(node, 2).inflightBytes).toBe(3000);
    expect(appends(node.propose())).toEqual([]);
    expect(sentRanges(node.receive(accepted(1, 2)))).toEqual([[[3, 3]]]);
  });

  test("a message with several entries fits the remaining window", () => {
    const node = leaderOfTwo({ options: { windowBytes: 1000, maxAppendBytes: 800 } });
    const output = node.propose(node.nextBatch(20, 96));
    expect(sentRanges(output)).toEqual([[[2, 9]], [[10, 11]], [[12, 12]]]);
    expect(progressOf(node, 2).inflightBytes).toBe(11 * 96);
  });

  test("a large batch is split at the append limit, and small ones are joined up to it", () => {
    const node = leaderOfTwo({ options: { maxAppendBytes: 480 } });
    const large = node.nextBatch(25, 48);
    expect(sentRanges(node.propose(large))).toEqual([[[2, 11]], [[12, 21]], [[22, 26]]]);
    for (let i = 0; i < 12; i++) {
      node.feed({ kind: InputKind.propose, batch: node.nextBatch() });
    }
    const joined = sentRanges(node.take());
    expect(joined.map((batches) => batches!.length)).toEqual([10, 2]);
  });

  test("appends carry the commit index, the sending time and the newest read token", () => {
    const node = leaderOfTwo();
    node.nowMs += 10;
    node.read(5);
    expect(appends(node.propose())).toMatchObject([
      { commitIndex: 1, sentAtMs: node.nowMs, readToken: 5 },
    ]);
  });
});

describe("an unreachable follower", () => {
  test("is probed from its match index after the next heartbeat reply", () => {
    const node = leaderOfTwo();
    node.propose();
    node.propose();
    expect(node.step({ kind: InputKind.unreachable, peer: 2 }).messages).toEqual([]);
    expect(progressOf(node, 2)).toMatchObject({
      state: ProgressState.probe,
      nextIndex: 2,
      inflightAppends: 0,
      inflightBytes: 0,
    });
    expect(appends(node.propose())).toEqual([]);
    expect(appends(node.receive(heartbeatReply(1)))).toMatchObject([{ prevIndex: 1, batches: [] }]);
    expect(sentRanges(node.receive(accepted(1, 1)))).toEqual([
      [
        [2, 2],
        [3, 3],
        [4, 4],
      ],
    ]);
  });

  test("does not stop the others", () => {
    const node = leaderOfTwo();
    node.receive(accepted(1, 1, { from: 3 }));
    node.step({ kind: InputKind.unreachable, peer: 2 });
    expect(appends(node.propose(), 3)).toHaveLength(1);
  });
});
