import * as fc from "fast-check";
import { expect, it } from "vitest";
import { toByteKey } from "../store/byte-key.ts";
import { WatchIndex } from "./watch-index.ts";

const text = fc.string({ unit: fc.constantFrom("a", "b", "/"), maxLength: 6 });
const entry = fc.record({ text, isPrefix: fc.boolean() });

function find(index: WatchIndex<number>, key: string): number[] {
  const found: number[] = [];
  index.collect(toByteKey(key), found);
  return found.toSorted((a, b) => a - b);
}

it("finds the watchers of a key after any additions and removals", async () => {
  await fc.assert(
    fc.property(fc.array(entry), fc.array(fc.nat()), fc.array(text), (entries, leaving, keys) => {
      const index = new WatchIndex<number>();
      const left = new Map(entries.map((each, i) => [i, each]));
      const asked = new Set<string>();
      for (const [i, each] of left) {
        const id = `${each.isPrefix ? "p" : "k"} ${each.text}`;
        expect(index.add(each.text, each.isPrefix, i)).toBe(!asked.has(id));
        asked.add(id);
      }
      for (const number of leaving) {
        const [i, each] = [...left][number % (left.size || 1)] ?? [
          -1,
          { text: "", isPrefix: true },
        ];
        left.delete(i);
        const isLast = ![...left.values()].some(
          (other) => other.text === each.text && other.isPrefix === each.isPrefix,
        );
        expect(index.remove(each.text, each.isPrefix, i)).toBe(i >= 0 && isLast);
      }
      for (const key of keys) {
        const bytes = toByteKey(key) as string;
        const wanted = [...left].filter(([, each]) =>
          each.isPrefix ? bytes.startsWith(each.text) : bytes === each.text,
        );
        expect(find(index, key)).toEqual(wanted.map(([i]) => i));
      }
      if (left.size === 0) {
        expect(index.isEmpty).toBe(true);
      }
    }),
  );
});
