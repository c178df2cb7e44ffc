import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret } from "@dt/rpc";
import { needs } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { CHROMIUM, scratchPage } from "./scratch-page.ts";
import { ServerProcess, writeConfig } from "./server-process.ts";

const PASSWORD = "correct-horse";
const TYPED_WRONG = "correct-hoarse";

test(
  "passwords, tokens and session ids appear neither in the server log nor in console URLs",
  needs("Chromium", CHROMIUM !== null),
  async () => {
    const directory = scratchDirectory();
    const secret = await makeScramSecret(PASSWORD, { iterations: 4096 });
    writeFileSync(join(directory, "users"), `alice ${secret}\nnode ${secret}\n`);
    writeFileSync(join(directory, "password"), PASSWORD);
    const [port = 0, httpPort = 0] = await freePorts(2);
    const config = writeConfig(directory, port, {
      http: { listen: { port: httpPort }, console: true },
      log: { level: "trace" },
      auth: {
        usersFile: "users",
        self: { user: "node", passwordFile: "password" },
        members: ["scram:node"],
        admins: ["scram:alice", "scram:node"],
      },
    });
    const server = new ServerProcess(["--config", config]);
    await server.untilLogged("serving");

    const page = await scratchPage();
    const addresses: string[] = [];
    const tokens = new Set<string>();
    page.on("request", (request) => {
      addresses.push(request.url());
      tokens.add(request.headers()["dt-token"] ?? "");
    });
    await page.goto(`http://127.0.0.1:${httpPort}/console/#/keys`);
    await page.getByLabel("User").fill("alice");
    for (const typed of [TYPED_WRONG, PASSWORD]) {
      await page.getByLabel("Password").fill(typed);
      await page.getByRole("button", { name: "Log in" }).click();
      await page.getByText(typed === PASSWORD ? "All keys" : "Check the user name").waitFor();
    }
    await page.getByText("New key").click();
    await page.getByRole("textbox", { name: "Name" }).fill("made");
    await page.getByRole("button", { name: "Create" }).click();
    await page.getByRole("heading", { name: "made" }).waitFor();
    for (const title of ["Overview", "Nodes", "Configuration", "Queue", "Locks"]) {
      await page.getByRole("link", { name: title, exact: true }).click();
      await page.getByRole("heading", { level: 1 }).waitFor();
      addresses.push(page.url());
    }
    const sessions = (await page.context().cookies()).map(({ value }) => value);
    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByLabel("Password").waitFor();
    server.kill("SIGTERM");
    expect(await server.exit).toBe(0);

    tokens.delete("");
    expect([sessions.length, tokens.size]).toEqual([1, 1]);
    const inBase64 = [PASSWORD, TYPED_WRONG].map((password) =>
      Buffer.from(`alice:${password}`).toString("base64"),
    );
    const notified = [server.stdout, server.stderr, ...addresses].join("\n");
    expect(notified).toContain(`:${httpPort}/console/session`);
    const secrets = [PASSWORD, TYPED_WRONG, ...inBase64, ...sessions, ...tokens];
    expect(secrets.filter((each) => notified.includes(each))).toEqual([]);
  },
);
