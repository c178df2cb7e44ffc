import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { BUILD_FILE } from "./upgrade-bench.ts";

// Starts the build that is named next to the node's configuration, so each restart can run a different build.
const configFile = process.argv.at(-1) ?? "";
const main = readFileSync(join(dirname(configFile), BUILD_FILE), "utf8");
await import(pathToFileURL(main).href);
