import { TIMEOUT_MS } from "@dt/test-kit";
import { chromium, type Page } from "playwright-core";
import { onTestFinished } from "vitest";
import type { Cluster } from "../../src/index.ts";
import { findChromium } from "./find-chromium.ts";

export const CHROMIUM: string | null = findChromium();

/** Opens a page in a browser that is closed when the test ends. */
export async function scratchPage(): Promise<Page> {
  const browser = await chromium.launch({
    executablePath: CHROMIUM ?? "",
    args: ["--no-sandbox"],
  });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  return page;
}

/** The URL of a console page on the first node. */
export function consoleAddress({ nodes }: Pick<Cluster, "nodes">, place: string): string {
  return `http://127.0.0.1:${nodes[0]?.httpPort}/console/#${place}`;
}
