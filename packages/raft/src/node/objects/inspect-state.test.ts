import { deserialize, serialize } from "node:v8";
import { expect, test } from "vitest";
import { inspectState } from "./inspect-state.ts";

function state() {
  const value = {
    map: new Map([[1, { tags: new Set(["ü"]) }]]),
    list: [1.5, 2],
    at: new Date(5),
    bytes: Buffer.of(1),
    self: {},
  };
  value.self = value;
  return value;
}

test("a restored state has the same checksum", () => {
  expect(inspectState(deserialize(serialize(state())) as object)).toEqual(inspectState(state()));
  expect(inspectState(state()).problem).toBeNull();
});

test.each<(value: ReturnType<typeof state>) => unknown>([
  ({ map }) => map.get(1)?.tags.add("b"),
  ({ list }) => (list[1] = 3),
  ({ at }) => at.setTime(6),
  ({ bytes }) => (bytes[0] = 2),
])("change %# alters the checksum", (change) => {
  const changed = state();
  change(changed);
  expect(inspectState(changed).checksum).not.toBe(inspectState(state()).checksum);
});

test("different seeds together cover a state that exceeds the budget", () => {
  const create = () => new Map(Array.from({ length: 1000 }, (_, key) => [key, { key }]));
  const [original, changed] = [create(), create()];
  changed.set(999, { key: 0 });
  const differs = Array.from(
    { length: 100 },
    (_, seed) =>
      inspectState(original, 800, seed).checksum !== inspectState(changed, 800, seed).checksum,
  );
  expect(new Set(differs)).toEqual(new Set([true, false]));
});
