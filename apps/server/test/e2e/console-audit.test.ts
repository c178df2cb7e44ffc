import { Releases, connect } from "@dt/kv";
import { needs, TIMEOUT_MS } from "@dt/test-kit";
import { expect, test } from "vitest";
import { ask, startNodes } from "../monitored-nodes.ts";
import { CHROMIUM, scratchPage } from "./scratch-page.ts";

const MARKUP = "<img src=x>";

test(
  "the audit page shows and filters the records as text",
  needs("Chromium", CHROMIUM !== null),
  async () => {
    const [node] = await startNodes(1, 1, { http: { console: true } });
    const { port, httpPort } = node!;
    await using kv = await connect(`127.0.0.1:${port}`, { timeoutMs: TIMEOUT_MS });
    for (const namespace of ["web", MARKUP]) {
      const releases = new Releases(kv, namespace);
      await releases.replace(await releases.state(), new Map([["key", Buffer.from("hunter2")]]), {
        author: "ann",
        secrets: ["key"],
      });
    }
    for (let poll = 0; poll < 2; poll++) {
      expect((await ask(httpPort, "/console/config/web?reveal=true")).body).toContain("hunter2");
    }
    const page = await scratchPage();
    await page.goto(`http://127.0.0.1:${httpPort}/console/#/audit`);
    const column = (at: number) => () =>
      page.locator(`tbody td:nth-child(${at})`).allTextContents();
    await page.getByLabel("Action").selectOption("publish");
    await expect.poll(column(4)).toEqual([MARKUP, "web"]);
    await page.getByLabel("Action").selectOption("");
    await page.getByLabel("Namespace or topic").fill("web");
    await expect.poll(column(3)).toEqual(["reveal", "policy", "publish"]);
  },
);
