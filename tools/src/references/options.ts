import { fileURLToPath } from "node:url";
import { TypeScript as ts } from "typedoc";
import { entryPoints, hideLegacyExports } from "./entry-points.ts";
import { code, described, page, table } from "./markdown.ts";
import { ROOT } from "./source.ts";

/** The names of the types that users fill in. dt fills in the resolved options and those of a channel. */
const OPTION_TYPE = /^(?:(?!Resolved|Channel)\w+(?:Options|Settings|ServerConfig|Tls)|Policy)$/u;
/** The test kits are left to the API reference, and the server's settings have their own page. */
const SKIPPED_MODULE = /\/(?:testing|server)$/u;

/** Returns a page for each package, by its path, with a table for each type of options. */
export function optionPages(): Record<string, string> {
  const modules = [...entryPoints(fileURLToPath(ROOT))].filter(
    ([, name]) => !SKIPPED_MODULE.test(name),
  );
  hideLegacyExports();
  const files = modules.map(([file]) => file);
  const program = ts.createProgram(files, { strict: true, types: ["node"] });
  const checker = program.getTypeChecker();
  const sections = modules.flatMap(([file, module]) => {
    const [, workspace = ""] = module.split("/");
    return optionTypes(program, file)
      .filter(({ symbol }) => fileOf(symbol).includes(`/packages/${workspace}/dist/`))
      .map(({ name, symbol }) => ({ workspace, name, text: section(checker, name, symbol) }));
  });
  const pages: Record<string, string> = {};
  for (const [workspace, own] of Map.groupBy(sections, (each) => each.workspace)) {
    const texts = own
      .toSorted((a, b) => a.name.localeCompare(b.name, "en"))
      .map(({ text }) => text);
    pages[`docs/reference/options/${workspace}.md`] = page(
      `Options of dt/${workspace}`,
      `the doc comments in packages/${workspace}/src`,
      [...new Set(texts)],
    );
  }
  return pages;
}

function optionTypes(program: ts.Program, file: string): { name: string; symbol: ts.Symbol }[] {
  const checker = program.getTypeChecker();
  const source = program.getSourceFile(file);
  const module = source && checker.getSymbolAtLocation(source);
  if (module === undefined) {
    throw new Error(`cannot read ${file}; run npm run build`);
  }
  return checker
    .getExportsOfModule(module)
    .filter(({ name }) => OPTION_TYPE.test(name))
    .map((each) => ({
      name: each.name,
      symbol: each.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(each) : each,
    }))
    .filter(({ symbol }) => symbol.flags & (ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias))
    .filter(({ symbol }) => isCurrent(symbol));
}

function section(checker: ts.TypeChecker, name: string, symbol: ts.Symbol): string {
  const comment = (each: ts.Symbol): string =>
    ts.displayPartsToString(each.getDocumentationComment(checker));
  const rows = checker
    .getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol))
    // The options of Node's own modules are in Node's manual.
    .filter((option) => isCurrent(option) && !fileOf(option).includes("/node_modules/"))
    .map((option) => {
      const isOptional = option.flags & ts.SymbolFlags.Optional;
      const label = `${code(option.name)}${isOptional ? "" : " (required)"}`;
      const description = described(`${name}.${option.name}`, comment(option));
      return [label, code(typeText(checker, option)), description];
    });
  if (rows.length === 0) {
    return "";
  }
  const options = table(["Option", "Type", "Description"], rows);
  return [`## ${name}`, comment(symbol), options].join("\n\n");
}

function typeText(checker: ts.TypeChecker, option: ts.Symbol): string {
  const text = checker.typeToString(checker.getTypeOfSymbol(option));
  return text
    .replaceAll(/ \| undefined|<ArrayBufferLike>|readonly /gu, "")
    .replace(/^\((\(.*)\)$/u, "$1");
}

function isCurrent(symbol: ts.Symbol): boolean {
  return symbol.getJsDocTags().every(({ name }) => name !== "internal" && name !== "deprecated");
}

function fileOf(symbol: ts.Symbol): string {
  return symbol.declarations?.[0]?.getSourceFile().fileName ?? "";
}
