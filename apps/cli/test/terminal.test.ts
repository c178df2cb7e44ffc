import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { startCluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, it } from "vitest";
import { DT } from "./run-dt.kit.ts";
import { NEEDS_TERMINAL, typeInto } from "./terminal.kit.ts";

const SECRET = [process.execPath, DT, "auth", "secret", "bob"];

it("a password is prompted for twice and not echoed", NEEDS_TERMINAL, async () => {
  const seen = await typeInto(SECRET, [
    ["Password for bob: ", "wonderland\r"],
    ["Repeat the password: ", "wonderland\r"],
  ]);
  expect(seen).not.toContain("wonderland");
  expect(seen).toMatch(/^bob SCRAM-SHA-256\$/mu);
});

it("Ctrl-C at a prompt exits with a message", NEEDS_TERMINAL, async () => {
  const seen = await typeInto(SECRET, [["Password for bob: ", "won\u0003"]]);
  expect(seen).toContain("DT_CLI_INTERRUPTED: interrupted; nothing was changed");
});

it(
  "Ctrl-C during an import restores the cursor and reports what was stored",
  NEEDS_TERMINAL,
  async () => {
    const directory = scratchDirectory();
    await using cluster = await startCluster({
      directory: join(directory, "cluster"),
      nodeCount: 1,
    });
    const leaves = Array.from({ length: 60_000 }, (_, i) => [`k${i}`, "x".repeat(900)]);
    const file = join(directory, "big.json");
    writeFileSync(file, JSON.stringify(Object.fromEntries(leaves)));
    const command = [process.execPath, DT, "kv", "import", file, "--prefix", "typed"];
    const argv = [...command, "--endpoints", cluster.endpoints];
    const seen = await typeInto(argv, [["/60000", "\u0003"]]);
    expect(seen).toMatch(/\d+ of 60000 leaves are stored/u);
    const [hidden, shown] = ["\u001b[?25l", "\u001b[?25h"].map((code) => seen.lastIndexOf(code));
    expect(hidden).toBeGreaterThanOrEqual(0);
    expect(shown).toBeGreaterThan(hidden ?? 0);
  },
);
