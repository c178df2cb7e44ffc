import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { canaryAssignment, movesBetween } from "./assignment.ts";
import { matchesTraits, type Assignment, type CanaryRule } from "./canary-rule.ts";

const EU = { labels: { zone: "eu" } };

function stable(...rules: CanaryRule[]): Assignment {
  return { release: 1, rules };
}

describe("a canary assignment", () => {
  it("keeps the instances that have the release, unless told to replace them", () => {
    const current = stable({ ...EU, release: 2 });
    const only = { percent: 30 };
    const wider = { ...only, release: 2 };
    expect(canaryAssignment(current, { only })).toEqual(stable(wider, ...current.rules));
    expect(canaryAssignment(current, { only, replace: true })).toEqual(stable(wider));
  });

  it.each([5, 50])("changes the percentage of a rule to %i", (percent) => {
    const current = stable({ ...EU, percent: 10, release: 2 });
    const only = { ...EU, percent };
    expect(canaryAssignment(current, { only })).toEqual(stable({ ...only, release: 2 }));
  });

  it("does not uncover a release that a later rule has hidden", () => {
    const current = stable({ percent: 30, release: 3 }, { percent: 10, release: 2 });
    const next = canaryAssignment(current, { only: { percent: 5 } });
    expect(next).toEqual(stable({ percent: 5, release: 3 }));
  });

  it("needs a release number unless there is exactly one canary release", () => {
    expect(() => canaryAssignment(stable(), {})).toThrow("no canary release is in progress");
    const two = stable({ ...EU, release: 3 }, { percent: 10, release: 2 });
    expect(() => canaryAssignment(two, {})).toThrow("releases 3 and 2 are canary releases");
    expect(canaryAssignment(two, { release: 2 })).toEqual({ release: 2, rules: [] });
  });
});

it("the moves between assignments are exactly those of all possible instances", async () => {
  const rule = fc.record(
    {
      release: fc.integer({ min: 1, max: 4 }),
      labels: fc.constantFrom<Record<string, string>>(
        { zone: "eu" },
        { zone: "us" },
        { tier: "a" },
      ),
      addresses: fc.subarray(["a", "b"], { minLength: 1 }),
      percent: fc.constantFrom(10, 50, 100),
    },
    { requiredKeys: ["release"] },
  );
  const assignment = fc.record({ release: fc.nat(2), rules: fc.array(rule, { maxLength: 3 }) });
  const instances = [{}, { zone: "eu" }, { zone: "us" }]
    .flatMap((zone): Record<string, string>[] => [{ ...zone }, { ...zone, tier: "a" }])
    .flatMap((labels) =>
      [[], ["a"], ["b"], ["a", "b"]].map((addresses) => ({ labels, addresses })),
    );
  await fc.assert(
    fc.property(assignment, assignment, (before, after) => {
      const moves = instances.flatMap((traits) =>
        [5, 30, 70].map((position) =>
          [before, after].map(
            ({ release, rules }) =>
              rules.find((each) => matchesTraits(each, traits, position))?.release ?? release,
          ),
        ),
      );
      const expected = new Set(moves.filter(([from, to]) => from !== to).map(String));
      expect(movesBetween(before, after).map(String)).toEqual([...expected].toSorted());
    }),
    { numRuns: 500 },
  );
});

it("reads each address of a large rule only a few times", () => {
  let reads = 0;
  const addresses = new Proxy(
    Array.from({ length: 100 }, (_, i) => `10.0.0.${i}`),
    {
      get(target, name) {
        reads++;
        return Reflect.get(target, name);
      },
    },
  );
  const before = stable({ addresses, release: 2 });
  const after = canaryAssignment(before, { release: 3, only: { addresses } });
  expect(movesBetween(before, after)).toEqual([[2, 3]]);
  expect(reads).toBeLessThan(50 * addresses.length);
});
