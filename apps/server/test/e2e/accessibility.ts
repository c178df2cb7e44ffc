import axe, { type AxeResults } from "axe-core";
import type { Page } from "playwright-core";
import { expect } from "vitest";

/** Expects that axe finds no serious problem on the page, neither in light colors on a desktop nor in dark ones on a phone. */
export async function expectAccessible(page: Page): Promise<void> {
  await page.evaluate(`globalThis.axe === undefined && void (function () { ${axe.source}\n })()`);
  for (const [colorScheme, width] of [
    ["dark", 360],
    ["light", 1280],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 720 });
    const { violations } = await page.evaluate<AxeResults>(
      `axe.run({ resultTypes: ["violations"], preload: false })`,
    );
    const serious = violations
      .filter(({ impact }) => impact === "serious" || impact === "critical")
      .flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`));
    expect(serious, `${page.url()} in ${colorScheme}`).toEqual([]);
    expect(
      await page.evaluate("document.documentElement.scrollWidth"),
      `width of ${page.url()}`,
    ).toBe(width);
  }
}
