// Bundles each program with its imports, unless the bundle is up to date. Node takes a second to load a
// thousand separate modules. `programFile` of @dt/server starts programs from the bundle.
// The root manifest omits the dependencies that only bundles use, so users do not install them.
// Usage: node bundle.mjs WORKSPACE...
import { rmSync, writeFileSync } from "node:fs";
import { basename, join, relative, resolve, sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { rolldown } from "rolldown";
import { programFile } from "../apps/server/dist/src/program-file.js";
import { licenseNotices } from "./licenses.mjs";
import { products, root } from "./workspaces.mjs";

const PACKAGE_DIRECTORY = /^\/.*\/\.pnpm\/[^/]+\/node_modules\/(?:@[^/]+\/)?[^/]+/;
const programs = { bench: "grpc-js", cli: "main", server: "run-server" };

await Promise.all(process.argv.slice(2).map((workspace) => bundle(resolve(workspace))));

async function bundle(workspace) {
  const program = programs[basename(workspace)];
  const input = join(workspace, "dist", "src", `${program}.js`);
  const module = pathToFileURL(input);
  if (programFile(module) !== module.href) {
    return;
  }
  const directory = join(workspace, "dist", "bundle");
  rmSync(directory, { recursive: true, force: true });
  const build = await rolldown({
    input: { [program]: input },
    platform: "node",
    plugins: [keepModuleUrl(directory), checkResolvable(directory), lazyHttp(), asciiOnly()],
    // Suppress warnings about third-party code.
    logLevel: "silent",
  });
  const { output } = await build.write({
    dir: directory,
    format: "esm",
    comments: { legal: true, annotation: false, jsdoc: false },
  });
  await build.close();
  const modules = output.flatMap((chunk) => chunk.moduleIds ?? []);
  const packages = modules.flatMap((id) => PACKAGE_DIRECTORY.exec(id) ?? []);
  writeFileSync(join(directory, "LICENSES.txt"), licenseNotices(packages));
  writeFileSync(join(directory, "sources.json"), JSON.stringify(sources(directory, modules)));
}

/** Keeps `import.meta.url` pointing at the original module, because modules load files relative to it. */
function keepModuleUrl(directory) {
  return {
    name: "keep-module-url",
    transform(code, id) {
      if (id.startsWith("\0") || !code.includes("import.meta.url")) {
        return null;
      }
      const home = JSON.stringify(relative(directory, id).split(sep).join("/"));
      return code.replaceAll("import.meta.url", `new URL(${home}, import.meta.url).href`);
    },
  };
}

/**
 * `import.meta.resolve` resolves from the bundle, so the bundle's package must depend on every
 * package resolved that way.
 */
function checkResolvable(directory) {
  return {
    name: "check-resolvable",
    async transform(code, id) {
      for (const [, name] of code.matchAll(/import\.meta\.resolve\("([^"]+)"\)/g)) {
        if ((await this.resolve(name, join(directory, "index.js"))) === null) {
          this.error(
            `${id} resolves ${name}, which is not resolvable from ${directory}; add it to that package's dependencies`,
          );
        }
      }
    },
  };
}

/** Importing `node:http` reads all its exports. That loads Node's HTTP client for `WebSocket`, which takes 7 MiB. */
function lazyHttp() {
  const id = "\0lazy-http.cjs";
  return {
    name: "lazy-http",
    resolveId: (source) => (source === "node:http" ? id : null),
    load: (each) =>
      each === id ? 'module.exports = process.getBuiltinModule("node:http");' : null,
  };
}

/** V8 keeps a program's source in memory. One character beyond Latin-1 would double its size. */
function asciiOnly() {
  const escape = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return {
    name: "ascii-only",
    generateBundle(_, files) {
      for (const chunk of Object.values(files).filter(({ type }) => type === "chunk")) {
        chunk.code = chunk.code.replaceAll(/[\u0080-\uffff]/g, escape);
      }
    },
  };
}

/** Files whose change invalidates the bundle: each package's build info, the install marker and this script. */
function sources(directory, modules) {
  const records = products
    .map((workspace) => join(root, workspace, "dist"))
    .filter((dist) => modules.some((id) => id.startsWith(dist + sep)))
    .map((dist) => join(dist, ".tsbuildinfo"));
  return [
    ...records,
    join(root, "node_modules", ".boot-stamp"),
    fileURLToPath(import.meta.url),
  ].map((file) => relative(directory, file));
}
