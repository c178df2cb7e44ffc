// Generates the API reference in docs/api from the built type declarations. Fails if a public name has no doc comment.
// It omits the names in each `legacy.ts`. With --check, it writes nothing.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Application, EntryPointStrategy, TypeScript } from "typedoc";
import { products, root } from "./workspaces.mjs";

const manifests = products
  .filter((workspace) => workspace.startsWith("packages") || workspace.endsWith("server"))
  .map((workspace) => [workspace, readFileSync(join(root, workspace, "package.json"), "utf8")])
  .map(([workspace, text]) => ({ workspace, ...JSON.parse(text) }));
const entries = manifests.flatMap(({ workspace, name, exports }) =>
  Object.entries(exports)
    .filter(
      ([path, target]) => !["./internal", "./prepare"].includes(path) && target.types !== undefined,
    )
    .map(([path, target]) => ({ name: join(name, path), file: join(workspace, target.types) })),
);
const files = entries.map(({ file }) => join(root, file));

// TypeDoc's filters see only the original declaration of an alias, so the legacy exports are hidden from its compiler.
const readFile = TypeScript.sys.readFile.bind(TypeScript.sys);
TypeScript.sys.readFile = (path) => readFile(path)?.replace('export * from "./legacy.ts";', "");

// No option readers: the repository's tsconfig.json only lists projects.
const app = await Application.bootstrap(
  {
    name: "dt",
    entryPoints: files,
    entryPointStrategy: EntryPointStrategy.Resolve,
    displayBasePath: root,
    readme: "none",
    disableSources: true,
    excludeInternal: true,
    excludeExternals: true,
    skipErrorChecking: true,
  },
  [],
);
app.options.setCompilerOptions(files, { strict: true, types: ["node"] }, []);
const project = await app.convert();
for (const module of project.children) {
  module.name = entries.find(({ file }) => file === `${module.name}/index.d.ts`).name;
}
const undocumented = project.children.flatMap(({ name: module, children }) =>
  // A type and a value may share a name. One comment is enough.
  [...Map.groupBy(children, ({ name }) => name)]
    .filter(([, declarations]) => !declarations.some(isDocumented))
    .map(([name]) => `${module}: ${name} needs a doc comment`),
);
undocumented.forEach((line) => app.logger.error(line));
if (!process.argv.includes("--check")) {
  await app.generateDocs(project, join(root, "docs", "api"));
}
process.exitCode = app.logger.hasErrors() ? 1 : 0;

function isDocumented(declaration) {
  const parts = [declaration, ...(declaration.signatures ?? [])];
  return declaration.isReference() || parts.some((part) => part.hasComment());
}
