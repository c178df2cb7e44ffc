import { expect, test } from "vitest";
import { recordTimestamp } from "../../entry/record.ts";
import { startCore } from "../hand-driven.test.kit.ts";
import { type Input, InputKind } from "../input.ts";
import { LogClock } from "./log-clock.ts";
import type { Message } from "../message.ts";
import { heartbeatReply, preVoteReply, voteReply } from "../messages.test.kit.ts";
import { Role } from "../output.ts";
import type { RaftCore } from "../raft-core.ts";

test("timestamps follow the wall clock, never decrease, and advance at half speed until it catches up", () => {
  const clock = new LogClock();
  clock.startAfter(5000, 0);
  const timestamps = [
    [5100, 100],
    [5200, 200],
    // Set back by a second.
    [4300, 300],
    [4301, 301],
    [4302, 302],
    [5000, 1000],
    [6050, 2050],
    [7300, 3300],
  ].map(([wallMs = 0, nowMs = 0]) => clock.next(wallMs, nowMs));
  expect(timestamps).toEqual([5100, 5200, 5250, 5250, 5251, 5600, 6050, 7300]);
});

const NOW_MS = 1_800_000_000_000;
const IN_2099 = 4_070_908_800_000;

/** A core whose wall clock starts at `wallMs` and advances with the monotonic clock. */
class Candidate {
  readonly core: RaftCore = startCore({ id: 1 });
  nowMs = 0;
  readonly #wallMs: number;

  constructor(wallMs: number) {
    this.#wallMs = wallMs;
  }

  step(input: Input): void {
    this.core.step(input, this.nowMs, this.#wallMs + this.nowMs);
  }

  hear(message: Message): void {
    this.step({ kind: InputKind.message, message });
  }

  /** Wins with the vote of node 2, which reports the wall clock `peerMs` (0 for none). */
  win(peerMs: number): void {
    while (this.core.role !== Role.preCandidate) {
      this.nowMs += 50;
      this.step({ kind: InputKind.tick });
    }
    const at = (): number => (peerMs === 0 ? 0 : peerMs + this.nowMs);
    this.hear({ ...preVoteReply(1, true), wallMs: at() });
    const { write } = this.core.take();
    this.step({ kind: InputKind.persisted, io: write!.io });
    this.hear({ ...voteReply(1, true), wallMs: at() });
  }

  /** Timestamp of the last entry written. */
  get stampMs(): number {
    const batch = this.core.take().write!.batches.at(-1)!;
    return recordTimestamp(batch.bytes, 0);
  }
}

test("a leader whose clock is far ahead uses its peers' clocks, starting with its first entry", () => {
  const leader = new Candidate(IN_2099);
  leader.win(NOW_MS);
  expect(leader.stampMs).toBe(NOW_MS + leader.nowMs);
  for (const from of [2, 3]) {
    leader.hear(heartbeatReply(1, { from, wallMs: NOW_MS + leader.nowMs }));
  }
  leader.nowMs += 100;
  expect(leader.core.stampMs(leader.nowMs, IN_2099)).toBe(NOW_MS + leader.nowMs);
});

test("a leader uses its own clock if it is within a minute of its peers' or they report none", () => {
  const near = new Candidate(NOW_MS - 50_000);
  near.win(NOW_MS);
  expect(near.stampMs).toBe(NOW_MS - 50_000 + near.nowMs);
  const single = new Candidate(IN_2099);
  single.win(0);
  expect(single.stampMs).toBe(IN_2099 + single.nowMs);
});
