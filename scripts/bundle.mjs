// Bundles each program with all that it imports, unless its bundle is current: Node takes a second to load a
// thousand modules. `programFile` of @dt/server starts programs from there.
// Usage: node bundle.mjs WORKSPACE...
import { rmSync, writeFileSync } from "node:fs";
import { basename, join, relative, resolve, sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { rolldown } from "rolldown";
import { programFile } from "../apps/server/dist/src/program-file.js";
import { products, root } from "./workspaces.mjs";

const programs = { cli: "main", server: "run-server" };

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
    plugins: [keepHome(directory), checkResolvable(directory)],
    // Libraries do what they do; their authors read these.
    logLevel: "silent",
  });
  const { output } = await build.write({ dir: directory, format: "esm" });
  await build.close();
  const modules = output.flatMap((chunk) => chunk.moduleIds ?? []);
  writeFileSync(join(directory, "sources.json"), JSON.stringify(sources(directory, modules)));
}

/** Modules look for files beside their own: there, not beside the bundle. */
function keepHome(directory) {
  return {
    name: "keep-home",
    transform(code, id) {
      if (id.startsWith("\0") || !code.includes("import.meta.url")) {
        return null;
      }
      const home = JSON.stringify(relative(directory, id).split(sep).join("/"));
      return code.replaceAll("import.meta.url", `new URL(${home}, import.meta.url).href`);
    },
  };
}

/** `import.meta.resolve` starts at the bundle, so the bundle's package must depend on what any bundled module resolves. */
function checkResolvable(directory) {
  return {
    name: "check-resolvable",
    async transform(code, id) {
      for (const [, name] of code.matchAll(/import\.meta\.resolve\("([^"]+)"\)/g)) {
        if ((await this.resolve(name, join(directory, "index.js"))) === null) {
          this.error(`${id} resolves ${name}, which ${directory} cannot: add the dependency there`);
        }
      }
    },
  };
}

/** Files that change with what is in the bundle: the compiler's record of each package, and that of the last install. */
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
