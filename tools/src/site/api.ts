import { join } from "node:path";
import type { Application, DeclarationReflection, ProjectReflection } from "typedoc";
import { entryPoints } from "../references/entry-points.ts";

/** Reads the type declarations of each entry point of `dt`, as a module with the name that users import. */
export async function readApi(app: Application, root: string): Promise<ProjectReflection> {
  const names = entryPoints(root);
  const files = [...names.keys()];
  app.options.setValue("entryPoints", files);
  app.options.setValue("displayBasePath", root);
  app.options.setCompilerOptions(files, { strict: true, types: ["node"] }, []);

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
