import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  TypeScript,
  type Application,
  type DeclarationReflection,
  type ProjectReflection,
} from "typedoc";

/** Reads the type declarations of each entry point of `dt`, as a module with the name that users import. */
export async function readApi(app: Application, root: string): Promise<ProjectReflection> {
  const { exports } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    exports: Record<string, { types?: string }>;
  };
  const names = new Map(
    Object.entries(exports).flatMap(([path, { types }]) =>
      types === undefined ? [] : [[join(root, types), join("dt", path)] as const],
    ),
  );
  // A name that several modules export belongs to the first, and the others re-export names of dt/rpc.
  const files = [...names.keys()].toSorted(
    (a, b) => Number(names.get(b) === "dt/rpc") - Number(names.get(a) === "dt/rpc"),
  );
  app.options.setValue("entryPoints", files);
  app.options.setValue("displayBasePath", root);
  app.options.setCompilerOptions(files, { strict: true, types: ["node"] }, []);

  // TypeDoc's filters see only the original declaration of an alias, so the legacy exports are hidden from its compiler.
  const readFile = TypeScript.sys.readFile.bind(TypeScript.sys);
  TypeScript.sys.readFile = (path) => readFile(path)?.replace('export * from "./legacy.ts";', "");

  const project = await app.convert();
  if (project === undefined) {
    throw new Error("TypeDoc cannot read the type declarations; run npm run build");
  }
  for (const module of project.children ?? []) {
    module.name = names.get(join(root, module.name, "index.d.ts")) ?? module.name;
  }
  return project;
}

/** Returns the public names that have no doc comment. */
export function undocumentedNames(project: ProjectReflection): string[] {
  return (project.children ?? []).flatMap(({ name: module, children = [] }) =>
    // A type and a value may share a name. One comment is enough.
    [...Map.groupBy(children, ({ name }) => name)]
      .filter(([, declarations]) => !declarations.some(isDocumented))
      .map(([name]) => `${module}: ${name}`),
  );
}

function isDocumented(declaration: DeclarationReflection): boolean {
  const parts = [declaration, ...(declaration.signatures ?? [])];
  return parts.some((part) => part.hasComment()) || declaration.isReference();
}
