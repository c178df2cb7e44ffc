// The root's `prepare` script. After `pnpm install` it builds in place, and for an install from git pnpm then runs `prepack`.
// npm installs no tools, so the script builds a temporary copy and copies the output to the paths that the root manifest exports.
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { join, sep } from "node:path";
import { useRelativeImports } from "./relative-imports.mjs";
import { isInstalled, products, root } from "./workspaces.mjs";

// Detect a checkout by the variable and marker file of boot.mjs. npx also runs this script,
// possibly during a build.
const { DT_BOOT, npm_command: command, npm_config_local_prefix: project } = process.env;
const isCheckout =
  DT_BOOT !== undefined ||
  existsSync(join(root, "node_modules", ".boot-stamp")) ||
  (command === "exec" && project !== undefined && realpathSync(project) === realpathSync(root));
const needsBuild = !isCheckout && !existsSync(join(root, "packages", "rpc", "dist"));
if (needsBuild && isInstalled) {
  run(root, "scripts/build.mjs");
} else if (needsBuild) {
  // Avoid TMPDIR: pnpm sets it to a directory under node_modules, where the compiler ignores sources.
  const scratch = mkdtempSync(join(root, "..", "dt-prepare-"));
  try {
    build(scratch);
    // The `files` of the root manifest select what is shipped.
    for (const workspace of products) {
      cpSync(join(scratch, workspace, "dist"), join(root, workspace, "dist"), {
        recursive: true,
        // Without its build info, the compiler replaces these files if the directory is used as a checkout later.
        // npm 12 is slow to exclude many files, so the others that `files` excludes are not copied either.
        filter: (path) => !/\.(?:tsbuildinfo|map|(?:test|kit)\.[\w.]+)$/u.test(path),
      });
    }
    useRelativeImports();
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function build(scratch) {
  const isSource = (name) => name !== "node_modules" && name !== ".git";
  const filter = (path) => isSource(path.split(sep).at(-1));
  cpSync(root, scratch, { recursive: true, filter });
  run(scratch, "scripts/boot.mjs", "build");
}

function run(cwd, ...args) {
  const { status } = spawnSync(process.execPath, args, { cwd, stdio: "inherit" });
  if (status !== 0) {
    throw new Error(`the build of dt exited with status ${status}`);
  }
}
