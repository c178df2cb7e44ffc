// Generates src/gen from proto/ of the package in the current directory. Plain JavaScript, because it runs
// before anything is built.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { adaptToCodec } from "./adapt-to-codec.mjs";

const binDir = fileURLToPath(new URL("../../node_modules/.bin", import.meta.url));
const outDir = join("src", "gen");

const pluginOptions = [
  "annotateFilesWithVersion=false",
  "enumsAsLiterals=true",
  "env=both",
  "esModuleInterop=true",
  "forceLong=number",
  "importSuffix=.ts",
  "outputJsonMethods=false",
  "outputServices=generic-definitions",
  // The exact types do not pass a user's type check without skipLibCheck.
  "useExactTypes=false",
];

/** Holds a hash of the inputs. Regenerating unchanged code would trigger a needless recompile. */
const hashFile = join(outDir, ".stamp");
const inputHash = hashOf(["proto", fileURLToPath(new URL(".", import.meta.url))]);
if (!existsSync(hashFile) || readFileSync(hashFile, "utf8") !== inputHash) {
  rmSync(outDir, { recursive: true, force: true });
  if (existsSync("proto")) {
    generate();
    adaptAll();
    writeFileSync(hashFile, inputHash);
  }
}

function byName(a, b) {
  return a < b ? -1 : 1;
}

function hashOf(directories) {
  const hash = createHash("sha256").update(JSON.stringify(pluginOptions));
  for (const directory of directories.filter((each) => existsSync(each))) {
    for (const name of readdirSync(directory, { recursive: true }).toSorted(byName)) {
      if (/\.(?:proto|mjs)$/.test(name)) {
        hash.update(`${name}\0`).update(readFileSync(join(directory, name)));
      }
    }
  }
  return hash.digest("hex");
}

function generate() {
  const config = { version: "v2", modules: [{ path: "proto" }] };
  const template = {
    version: "v2",
    plugins: [{ local: join(binDir, "protoc-gen-ts_proto"), out: outDir, opt: pluginOptions }],
  };
  const { status, error } = spawnSync(
    join(binDir, "buf"),
    ["generate", "--config", JSON.stringify(config), "--template", JSON.stringify(template)],
    { stdio: "inherit" },
  );
  if (error !== undefined) {
    throw error;
  }
  if (status !== 0) {
    process.exit(status ?? 1);
  }
}

function adaptAll() {
  for (const file of readdirSync(outDir, { recursive: true })) {
    if (file.endsWith(".ts")) {
      const path = join(outDir, file);
      writeFileSync(path, adaptToCodec(readFileSync(path, "utf8"), path));
    }
  }
}
