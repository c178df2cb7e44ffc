// The root's `prepack` and `postpack` scripts. In a checkout, they build the project and switch the
// build to relative imports during packing. Elsewhere, `prepare` builds it.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { packingMarker, restoreImports, useRelativeImports } from "./relative-imports.mjs";
import { isInstalled, root } from "./workspaces.mjs";

if (process.argv[2] === "after") {
  restoreImports();
} else if (isInstalled) {
  // Standard output is reserved for the name of the tarball.
  execFileSync(process.execPath, ["scripts/boot.mjs", "build"], {
    cwd: root,
    stdio: ["ignore", process.stderr, "inherit"],
  });
  writeFileSync(packingMarker, "");
  useRelativeImports();
}
