import { expect, test } from "vitest";
import { ByGroup } from "./by-group.ts";

test("groups whose ids share a place are told apart", () => {
  const all = new ByGroup<{ groupId: number }>();
  const ids = [7, 7 + 4096, 7 + 2 ** 31];
  const found = (): unknown[] => ids.map((id) => all.get(id)?.groupId);
  ids.forEach((groupId) => all.set({ groupId }));
  expect(found()).toEqual(ids);
  all.delete(7 + 2 ** 31);
  expect([...found(), all.size]).toEqual([7, 7 + 4096, undefined, 2]);
});
