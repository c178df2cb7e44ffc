import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { commandName } from "./command-name.ts";

test.each([
  ["/usr/local/bin/dt", "shop", "dt"],
  ["/opt/dt/lib/dt", "shop", "dt"],
  ["/shop/node_modules/.bin/dt", "shop", "node_modules/.bin/dt"],
  ["/shop/node_modules/dt/apps/cli/bin/dt.mjs", "shop/src", "../node_modules/.bin/dt"],
  ["/pnpm/global/node_modules/dt/apps/cli/bin/dt.mjs", ".", "dt"],
])("hints of %s in %s say %s", (path, cwd, name) => {
  const home = scratchDirectory();
  mkdirSync(join(home, "shop/node_modules/.bin"), { recursive: true });
  writeFileSync(join(home, "shop/node_modules/.bin/dt"), "");
  expect(commandName(path, join(home, cwd))).toBe(name);
});
