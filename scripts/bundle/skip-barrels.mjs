import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/**
 * Imports each name of a workspace from the module that defines it. The bundler assigns whole modules to chunks, so an import
 * through a package's index would load every module that any entry uses of that package.
 */
export function skipBarrels() {
  const barrels = new Map();
  return {
    name: "skip-barrels",
    async transform(code, id) {
      if (id.includes("/node_modules/") || !code.includes('"@dt/')) {
        return null;
      }
      let result = code;
      for (const { type, source, specifiers, start, end } of this.parse(code).body.toReversed()) {
        if (type === "ImportDeclaration" && source.value.startsWith("@dt/")) {
          const { id: file } = await this.resolve(source.value, id);
          const origins = barrels.getOrInsertComputed(file, () => reexports(this, file));
          const lines = specifiers.map(({ imported, local }) => {
            const [name, from] = origins.get(imported.name) ?? [imported.name, file];
            return `import { ${name} as ${local.name} } from ${JSON.stringify(from)};`;
          });
          result = result.slice(0, start) + lines.join("") + result.slice(end);
        }
      }
      return result;
    },
  };
}

/** Returns the original name and the module of each name that `file` exports from its own package. */
function reexports(context, file) {
  return new Map(
    context
      .parse(readFileSync(file, "utf8"))
      .body.filter(({ source }) => source?.value.startsWith("."))
      .flatMap(({ source, specifiers = [] }) =>
        specifiers.map(({ exported, local }) => [
          exported?.name,
          [local.name, join(dirname(file), source.value)],
        ]),
      ),
  );
}
