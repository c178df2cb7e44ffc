import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { BUILD_FILE } from "./upgrade-bench.ts";

// A node of the build that is named beside its configuration: the next start may be of another one.
const configFile = process.argv.at(-1) ?? "";
const main = readFileSync(join(dirname(configFile), BUILD_FILE), "utf8");
await import(pathToFileURL(main).href);
