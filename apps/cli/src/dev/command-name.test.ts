import { expect, test } from "vitest";
import { commandName } from "./command-name.ts";

test.each([
  ["/usr/local/bin/dt", "dt"],
  ["/opt/dt/lib/dt", "dt"],
  ["/shop/node_modules/.bin/dt", "npx dt"],
  ["/shop/node_modules/dt/apps/cli/bin/dt.mjs", "npx dt"],
])("hints of %s say %s", (path, name) => {
  expect(commandName(path)).toBe(name);
});
