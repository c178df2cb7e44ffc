import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { root } from "../workspaces.mjs";

/**
 * Vitest runs this function for each tier that has a selected test, so no test sees a stale build.
 * Unit tests need only the generated code.
 * @param {import("vitest/node").TestProject} project
 */
export default function setup(project) {
  // A task of turbo depends on the builds that it needs.
  if (process.env.TURBO_HASH !== undefined) {
    return;
  }
  const task = project.name === "unit" ? "gen" : "build";
  const update = () => {
    const args = [join(root, "scripts/build.mjs"), task];
    const { status } = spawnSync(process.execPath, args, { stdio: "inherit" });
    project.provide("hasBuildFailed", status !== 0);
    return status === 0;
  };
  const { watch, forceRerunTriggers } = project.vitest.config;
  if (!update() && !watch) {
    throw new Error(`the ${task} task failed`);
  }
  project.onTestsRerun(() => void update());
  // Vitest does not see the imports of built code, so each edit reruns the selected tests.
  forceRerunTriggers.push(join(root, task === "gen" ? "**/*.proto" : "**/*.{ts,tsx,proto}"));
}
