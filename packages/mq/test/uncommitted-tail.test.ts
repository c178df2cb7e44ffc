import { expect, test, vi } from "vitest";
import { endOfHistory } from "../src/history.ts";
import { encodeTrim, encodeUncommitted } from "../src/partition/trim-entry.ts";
import { EntryKind } from "../src/command/numbers.ts";
import { recordUncommittedTail } from "../src/server/uncommitted-tail.ts";
import { GROUP, startQueue } from "./queue-kit.ts";

test.for([0, 40])(
  "the tail starts at the first message after the known commit, or at the start offset %i",
  async (startOffset) => {
    const { cluster, queue, finish, states } = await startQueue();
    const group = (await cluster.leaderOf(GROUP)).group(GROUP)!;
    const state = states()[0]!;
    const commits: [index: number, offset: number][] = [];
    const note = () => commits.push([group.status().commitIndex, state.nextOffset]);
    note();
    for (let at = 0; at < 30; at++) {
      const values = Array.from({ length: 1 + (at % 4) }, () => "x".repeat(5000));
      await Promise.all(values.map((value) => queue.send(value)));
      note();
      await finish();
      note();
    }
    await group.write(encodeTrim(startOffset, null), EntryKind.trim);
    expect(state.marks.all.length).toBeGreaterThan(2);
    const history = { term: 2 ** 24, offset: state.nextOffset, timestampMs: 7 };
    for (const [index, offset] of commits) {
      state.histories = [history];
      state.onUncommittedTail(index);
      await recordUncommittedTail(group, state, group.status().term);
      expect(endOfHistory(state.histories, 0)).toBe(Math.max(offset, startOffset));
      expect(state.histories.at(-1)).toEqual(history);
      expect(state.startOffset).toBe(startOffset);
    }
  },
);

test("messages that are appended meanwhile do not move the tail", async () => {
  const { cluster, queue, states } = await startQueue();
  const group = (await cluster.leaderOf(GROUP)).group(GROUP)!;
  const state = states()[0]!;
  await Promise.all([queue.send("0"), queue.send("1")]);
  state.onUncommittedTail(group.status().commitIndex);
  await queue.send("2");
  state.histories = [{ term: 2 ** 24, offset: 3, timestampMs: 7 }];
  const entries = group.entries.bind(group);
  vi.spyOn(group, "entries").mockImplementationOnce(async (...args) => {
    await queue.send("3");
    return entries(...args);
  });
  await recordUncommittedTail(group, state, group.status().term);
  expect(endOfHistory(state.histories, 0)).toBe(2);
});

test("the entry keeps its format", () => {
  expect(encodeUncommitted(258).toString("hex")).toBe("00000000000000000000000000000102");
});
