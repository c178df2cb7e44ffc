import { existsSync, readdirSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("..", import.meta.url));

/** The directories of the packages and apps, relative to the root. */
export const products = ["packages", "apps"].flatMap((group) =>
  readdirSync(join(root, group))
    .toSorted()
    .map((name) => join(group, name)),
);

export const workspaces = [...products, "test-kit", "tools"];

/** Whether pnpm has installed the tools and all workspaces. npm installs only the dependencies of the root manifest. */
export const isInstalled = [
  "node_modules/turbo",
  ...workspaces.map((each) => `${each}/node_modules`),
].every((path) => existsSync(join(root, path)));

/** The environment that runs the pinned tools. */
export const toolEnv = {
  ...process.env,
  PATH: join(root, "node_modules", ".bin") + delimiter + process.env.PATH,
  DO_NOT_TRACK: "1",
  DT_BOOT: "1",
  TURBO_TELEMETRY_DISABLED: "1",
  npm_config_loglevel: "error",
  npm_config_update_notifier: "false",
};

/** @param {string} path A path from the root. */
export function workspaceOf(path) {
  return workspaces.find((workspace) => path.startsWith(`${workspace}/`));
}

/** @param {string} directory A directory with a package.json. */
export function readManifest(directory) {
  return JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
}
