import { describe, expect, it } from "vitest";
import { firstRevision, newHistory, readHistory } from "./history.ts";

const NOW_MS = Date.UTC(2026, 0, 1);
const membersWith = (port: number) => [
  { nodeId: 1, host: "a", port: 1 },
  { nodeId: 2, host: "b", port },
];
const RESTORED = {
  digest: Buffer.alloc(32, 1),
  cluster: "config",
  members: membersWith(2),
};

describe("the history id of a restore", () => {
  it("is unique per restore, and is accepted only by nodes that restore the same backup", () => {
    const history = newHistory(RESTORED, NOW_MS);
    expect(newHistory(RESTORED, NOW_MS)).not.toEqual(history);
    const text = history.toString("hex");
    const members = membersWith(2).toReversed();
    expect(readHistory(text, { ...RESTORED, members })).toEqual(history);
    for (const other of [
      { ...RESTORED, digest: Buffer.alloc(32, 2) },
      { ...RESTORED, cluster: "other" },
      { ...RESTORED, groups: [[2, { members: [1] }]] },
      { ...RESTORED, members: membersWith(3) },
    ]) {
      expect(() => readHistory(text, other)).toThrow("was created with a different file");
    }
    expect(() => readHistory("first", RESTORED)).toThrow("DT_SERVER_ARGUMENT");
  });

  it("yields rising revisions for restores that are a minute apart, whichever backup they use", () => {
    const at = (minute: number, saved: number) =>
      firstRevision(newHistory(RESTORED, NOW_MS + minute * 60_000), saved);
    const recent = at(0, 5000) + 100;
    expect(at(2, recent)).toBeGreaterThan(at(1, recent) + 1_000_000);
    expect(at(3, 5000)).toBeGreaterThan(at(2, recent) + 1_000_000);
  });

  it("yields revisions above those of every earlier restore, even with a wrong clock", () => {
    const first = firstRevision(newHistory(RESTORED, NOW_MS), 5000);
    expect(first).toBeGreaterThan(1_000_000_000);
    // One day of writes at a rate that no cluster reaches.
    const written = first + 86_400 * 900_000;
    const again = newHistory(RESTORED, NOW_MS + 86_400_000);
    expect(firstRevision(again, first)).toBeGreaterThan(written);
    const early = newHistory(RESTORED, 0);
    expect(firstRevision(early, written)).toBeGreaterThan(written + 999_999_999);
    expect(Number.isSafeInteger(firstRevision(again, written))).toBe(true);
  });
});
