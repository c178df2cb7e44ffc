// The root's `prepack` and `postpack` scripts. In a checkout, they build the project and switch the
// build to relative imports during packing. Elsewhere, `prepare` builds it.
import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { packingMarker, restoreImports, useRelativeImports } from "./relative-imports.mjs";
import { root } from "./workspaces.mjs";

if (process.argv[2] === "after") {
  restoreImports();
} else if (existsSync(join(root, "node_modules", ".boot-stamp"))) {
  // Standard output is reserved for the name of the tarball.
  execFileSync(process.execPath, ["scripts/boot.mjs", "build"], {
    cwd: root,
    stdio: ["ignore", process.stderr, "inherit"],
  });
  writeFileSync(packingMarker, "");
  useRelativeImports();
}
