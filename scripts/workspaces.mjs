import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("..", import.meta.url));

/** The directories of the packages and apps, relative to the root. */
export const products = ["packages", "apps"].flatMap((group) =>
  readdirSync(join(root, group))
    .toSorted()
    .map((name) => join(group, name)),
);

export const workspaces = [...products, "test-kit", "tools"];

/** @param {string} directory A directory with a package.json. */
export function readManifest(directory) {
  return JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
}
