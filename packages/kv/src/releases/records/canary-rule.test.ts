import { describe, expect, it } from "vitest";
import {
  checkTarget,
  resolveRelease,
  thisInstance,
  type CanaryTarget,
  type Instance,
} from "./canary-rule.ts";

const web: Instance = { id: "web-1", addresses: ["10.0.0.7", "fd00::7"], labels: { zone: "eu" } };

function isHit(target: CanaryTarget, instance: Instance = web, namespace = "app"): boolean {
  const rules = [{ ...target, release: 2 }];
  return resolveRelease(namespace, { release: 1, rules }, instance) === 2;
}

function hitBy(percent: number, namespace?: string): number[] {
  return Array.from({ length: 2000 }, (_, i) => i).filter((i) =>
    isHit({ percent }, { ...web, id: `web-${i}` }, namespace),
  );
}

describe("a rule", () => {
  it("matches instances that satisfy all of its selectors", () => {
    expect(isHit({ labels: { zone: "eu" } })).toBe(true);
    expect(isHit({ labels: { zone: "us" } })).toBe(false);
    expect(isHit({ labels: { constructor: "x" } })).toBe(false);
    expect(isHit({ addresses: ["10.0.0.8", "fd00::7"] })).toBe(true);
    expect(isHit({ addresses: ["10.0.0.8"] })).toBe(false);
    expect(isHit({ labels: { zone: "eu" }, addresses: ["10.0.0.8"] })).toBe(false);
    expect(isHit({ percent: 100 })).toBe(true);
  });

  it("matches the given percentage, and keeps its instances when the percentage grows", () => {
    const few = hitBy(10);
    expect(few.length).toBeGreaterThan(140);
    expect(few.length).toBeLessThan(260);
    expect(hitBy(10)).toEqual(few);
    const many = new Set(hitBy(30));
    expect(few.every((i) => many.has(i))).toBe(true);
    expect(hitBy(10, "other")).not.toEqual(few);
  });

  it("takes precedence over later rules", () => {
    const rules = [
      { release: 3, labels: { zone: "us" } },
      { release: 4, labels: { zone: "eu" } },
      { release: 5, percent: 100 },
    ];
    expect(resolveRelease("app", { release: 1, rules }, web)).toBe(4);
  });

  it("is rejected if it is empty or invalid", () => {
    const wrong: CanaryTarget[] = [
      {},
      { labels: {} },
      { percent: 0 },
      { percent: 101 },
      { percent: Number.NaN },
      { addresses: [] },
      { addresses: [""] },
    ];
    for (const target of wrong) {
      expect(() => checkTarget(target)).toThrow("DT_KV_REQUEST_MALFORMED");
    }
  });
});

it("an instance is identified by its host name by default", () => {
  expect(thisInstance().id).not.toBe("");
  expect(thisInstance({ id: "a", addresses: [] })).toEqual({ id: "a", addresses: [], labels: {} });
});
