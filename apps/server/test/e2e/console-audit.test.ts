import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { Releases, connect } from "@dt/kv";
import { needs, TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { ask, startNodes } from "../monitored-nodes.ts";
import { CHROMIUM, scratchPage } from "./scratch-page.ts";

const MARKUP = "<img src=x>";
const SOON = { timeout: TIMEOUT_MS };

/** Serves a node under `/ops/dt/`, and records the other paths that it is asked for. */
async function startProxy(port: number, strays: string[]): Promise<string> {
  const proxy = createServer((incoming, outgoing) => {
    const { url = "", method, headers } = incoming;
    if (!url.startsWith("/ops/dt/")) {
      strays.push(url);
      outgoing.writeHead(404).end();
      return;
    }
    const path = url.slice("/ops/dt".length);
    const passed = request({ host: "127.0.0.1", port, path, method, headers }, (response) => {
      outgoing.writeHead(response.statusCode ?? 502, response.headers).flushHeaders();
      response.pipe(outgoing);
    });
    outgoing.on("close", () => passed.destroy());
    incoming.pipe(passed.on("error", () => outgoing.destroy()));
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => proxy.close().closeAllConnections());
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/ops/dt/`;
}

test(
  "behind a proxy with a path prefix, the console loads little, follows changes and shows audit records as sentences",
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
    const strays: string[] = [];
    const address = await startProxy(httpPort, strays);
    await page.goto(address);
    await page.locator("canvas").first().waitFor();
    const bytes = await page.evaluate<number>(
      "performance.getEntries().reduce((sum, { encodedBodySize = 0 }) => sum + encodedBodySize, 0)",
    );
    expect(bytes).toBeGreaterThan(10_000);
    expect(bytes).toBeLessThan(150_000);

    const watched = page.waitForResponse(/\/ops\/dt\/v1\/watch\//u);
    await page.goto(`${address}console/#/config/web`);
    expect((await watched).status()).toBe(200);
    // The editor recovers from a failed download.
    await page.route("**/editor.js", (route) => route.fulfill({ status: 502 }), { times: 1 });
    await page.getByRole("button", { name: "File" }).click();
    await page.getByLabel("Settings file").getByText("******").waitFor();
    const releases = new Releases(kv, "web");
    await releases.edit([{ op: "put", key: "port", value: "80" }], "ann");
    await releases.publish(await releases.state(), {
      author: "ann",
      only: { labels: { zone: "eu" }, percent: 5 },
    });
    await page.getByLabel("Settings file").getByText("80").waitFor();

    await page.getByRole("link", { name: "Audit" }).click();
    const events = async (): Promise<string[]> =>
      (await page.locator("tbody .name").allInnerTexts()).map((text) => text.trim());
    const canary = "Published web: release 2 for zone=eu, 5 %.";
    await page.getByLabel("Action").selectOption("publish");
    await expect
      .poll(events, SOON)
      .toEqual([canary, `Published ${MARKUP}: release 1.`, "Published web: release 1."]);
    await page.getByLabel("Action").selectOption("");
    await page.getByLabel("Namespace or topic").fill("web");
    await expect
      .poll(events, SOON)
      .toEqual([
        canary,
        "Revealed the secrets of web.",
        "Changed the policy of web: no schema; secret keys: key.",
        "Published web: release 1.",
      ]);
    await page.getByLabel("Namespace or topic").fill("other");
    await page.getByText("No record matches.").waitFor();
    expect(strays).toEqual([]);

    const records = [
      ["rollback", "web", "release 1"],
      ["permissions", "switch", '{"isOn":false}'],
      ["permissions", "users/scram:ann", '{"roles":["dev"]}'],
      ["schedule", "mail", "pause daily"],
      ["schedule", "mail", "any text", { operation: "pause", name: "daily; further on" }],
      ["queue", "mail", "any text", { name: 'a {"b', notes: ['{"isPaused":true}'] }],
      ["canary", "web", "any text", { rules: [{ release: 3, percent: 7.5 }], wave: 2 }],
      ["canary", "web", "as stored", { rules: [{ release: 3, addresses: 5 }] }],
    ].map(([action, target, detail, fields]) => ({
      fields,
      action,
      target,
      detail,
      user: "",
      timeMs: 1,
      outcome: "ok",
    }));
    await page.route("**/console/audit?*", (route) =>
      route.fulfill({ json: { records, actions: [] } }),
    );
    await page.getByLabel("User").fill("ann");
    await expect
      .poll(events, SOON)
      .toEqual([
        "Rolled back web to release 1.",
        "Switched the permission checks off.",
        "Changed the user scram:ann: roles dev.",
        "Changed a schedule of mail: pause daily.",
        "Paused the schedule daily; further on of mail.",
        'Configured the queue a {"b of mail: paused.',
        "Changed the canary release of web: release 3 in wave 2.",
        "Changed the canary release of web: as stored.",
      ]);

    const body = "<html><h1>502 Bad Gateway</h1></html>";
    await page.route("**/console/audit?*", (route) => route.fulfill({ status: 502, body }));
    await page.getByLabel("Namespace or topic").fill("");
    await page.getByRole("alert").getByText("the node is unreachable").waitFor();
  },
);
