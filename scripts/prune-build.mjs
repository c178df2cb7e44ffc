// Removes compiler output whose source is gone. `tsc -b` leaves such files, and a deleted test would keep running.
// Usage: node prune-build.mjs WORKSPACE...
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";

const emitted = /\.(?:js|js\.map|d\.ts|d\.ts\.map)$/;
const bundlerOutput = /^(?:page|bundle)\b/;

for (const workspace of process.argv.slice(2)) {
  const dist = join(workspace, "dist");
  for (const file of readdirSync(dist, { recursive: true })) {
    if (emitted.test(file) && !bundlerOutput.test(file) && !hasSource(workspace, file)) {
      rmSync(join(dist, file));
    }
  }
}

function hasSource(workspace, file) {
  return [".ts", ".tsx"].some((end) => existsSync(join(workspace, file.replace(emitted, end))));
}
