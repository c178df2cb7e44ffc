// Writes the generated pages of docs/reference. With --check, it writes nothing and fails if one is stale.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { commandsPage } from "./commands.ts";
import { errorsPage } from "./errors.ts";
import { metricsPage } from "./metrics.ts";
import { optionPages } from "./options.ts";
import { settingsPage } from "./settings.ts";
import { ROOT } from "./source.ts";

const pages = {
  "docs/reference/cli.md": await commandsPage(),
  "docs/reference/server.md": await settingsPage(),
  "docs/reference/metrics.md": await metricsPage(),
  "docs/reference/errors.md": errorsPage(),
  ...optionPages(),
};

for (const [path, text] of Object.entries(pages)) {
  const file = new URL(path, ROOT);
  if (!process.argv.includes("--check")) {
    writeFileSync(file, text);
  } else if (!existsSync(file) || readFileSync(file, "utf8") !== text) {
    console.error(`${path} differs from the source; run npm run docs to generate it again`);
    process.exitCode = 1;
  }
}
