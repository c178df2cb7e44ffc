// Bundles each program with its imports, unless the bundle is up to date. Node takes a second to load a
// thousand separate modules. `programFile` of @dt/server starts programs from the bundle.
// The root manifest omits the dependencies that only bundles use, so users do not install them.
// Usage: node bundle.mjs WORKSPACE...
import { globSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, relative, resolve, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { rolldown } from "rolldown";
import { programFile } from "../apps/server/dist/src/program-file.js";
import { bundleMainPackage } from "./bundle/libraries.mjs";
import { asciiOnly, checkResolvable, keepModuleUrl, lazyHttp, OUTPUT } from "./bundle/plugins.mjs";
import { skipBarrels } from "./bundle/skip-barrels.mjs";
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
    plugins: [
      skipBarrels(),
      keepModuleUrl(directory),
      checkResolvable(directory),
      lazyHttp(),
      asciiOnly(),
    ],
    // Suppress warnings about third-party code.
    logLevel: "silent",
  });
  const { output } = await build.write({ ...OUTPUT, dir: directory });
  await build.close();
  // The CLI uses every package, so the libraries are out of date when its bundle is.
  if (program === "main") {
    await bundleMainPackage();
  }
  const modules = output.flatMap((chunk) => chunk.moduleIds ?? []);
  const packages = modules.flatMap((id) => PACKAGE_DIRECTORY.exec(id) ?? []);
  writeFileSync(join(directory, "LICENSES.txt"), licenseNotices(packages));
  writeFileSync(join(directory, "sources.json"), JSON.stringify(sources(directory, modules)));
}

/** Files whose change invalidates the bundle: each package's build info, the install marker and these scripts. */
function sources(directory, modules) {
  const records = products
    .map((workspace) => join(root, workspace, "dist"))
    .filter((dist) => modules.some((id) => id.startsWith(dist + sep)))
    .map((dist) => join(dist, ".tsbuildinfo"));
  return [
    ...records,
    join(root, "node_modules", ".boot-stamp"),
    ...globSync(join(root, "scripts", "{bundle.mjs,bundle/*}")),
  ].map((file) => relative(directory, file));
}
