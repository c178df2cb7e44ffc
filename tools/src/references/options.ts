import { fileURLToPath } from "node:url";
import { TypeScript as ts } from "typedoc";
import { entryPoints } from "./entry-points.ts";
import { code, described, page, table } from "./markdown.ts";
import { ROOT } from "./source.ts";

/** The names of the types that users fill in. dt fills in the resolved options and those of a channel. */
const OPTION_TYPE = /^(?:(?!Resolved|Channel)\w+(?:Options|Settings|ServerConfig|Tls)|Policy)$/u;
/** The test kits are left to the API reference, and the server's settings have their own page. */
const SKIPPED_MODULE = /\/(?:testing|server)$/u;

/** A shorter description is repeated, because a link would be no quicker to read. */
const MIN_LINKED_LENGTH = 40;

interface OptionRow {
  readonly name: string;
  readonly isOptional: boolean;
  readonly isInherited: boolean;
  readonly type: string;
  readonly description: string;
}

export interface OptionSection {
  readonly workspace: string;
  readonly name: string;
  readonly comment: string;
  readonly rows: readonly OptionRow[];
}

/** Returns a page for each package, by its path, with a table for each type of options. */
export function optionPages(): Record<string, string> {
  const modules = [...entryPoints(fileURLToPath(ROOT))].filter(
    ([, name]) => !SKIPPED_MODULE.test(name),
  );
  const files = modules.map(([file]) => file);
  const program = ts.createProgram(files, { strict: true, types: ["node"] });
  const checker = program.getTypeChecker();
  const sections = modules.flatMap(([file, module]) => {
    const [, workspace = ""] = module.split("/");
    return optionTypes(program, file)
      .filter(({ symbol }) => fileOf(symbol).includes(`/packages/${workspace}/dist/`))
      .map(({ name, symbol }) => readSection(checker, workspace, name, symbol));
  });
  const pages: Record<string, string> = {};
  for (const [workspace, own] of Map.groupBy(sections, (each) => each.workspace)) {
    const texts = own
      .toSorted((a, b) => a.name.localeCompare(b.name, "en"))
      .map((section) => sectionText(section, sections));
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

function readSection(
  checker: ts.TypeChecker,
  workspace: string,
  name: string,
  symbol: ts.Symbol,
): OptionSection {
  const comment = (each: ts.Symbol): string =>
    ts.displayPartsToString(each.getDocumentationComment(checker));
  const rows = checker
    .getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol))
    // The options of Node's own modules are in Node's manual.
    .filter((option) => isCurrent(option) && !fileOf(option).includes("/node_modules/"))
    .map((option): OptionRow => ({
      name: option.name,
      isOptional: (option.flags & ts.SymbolFlags.Optional) !== 0,
      isInherited: symbol.members?.has(option.escapedName) !== true,
      type: typeText(checker, option),
      description: described(`${name}.${option.name}`, comment(option)),
    }));
  return { workspace, name, comment: comment(symbol), rows };
}

/** Lists every option of a type. An inherited one links to the section of `all` that describes it. */
export function sectionText(section: OptionSection, all: readonly OptionSection[]): string {
  const rows = section.rows.map((row) => {
    const home = describingSection(row, section, all);
    const file = home.workspace === section.workspace ? "" : `${home.workspace}.md`;
    const link = `See [${code(home.name)}](${file}#${home.name.toLowerCase()}).`;
    return [
      `${code(row.name)}${row.isOptional ? "" : " (required)"}`,
      code(row.type),
      file === "" && home.name === section.name ? row.description : link,
    ];
  });
  const options = table(["Option", "Type", "Description"], rows);
  return options === "" ? "" : [`## ${section.name}`, section.comment, options].join("\n\n");
}

/** Returns the section that declares the option, or else the first one on the same page that inherits it. */
function describingSection(
  row: OptionRow,
  section: OptionSection,
  all: readonly OptionSection[],
): OptionSection {
  if (!row.isInherited || row.description.length < MIN_LINKED_LENGTH) {
    return section;
  }
  const isSame = (other: OptionRow): boolean =>
    other.name === row.name && other.description === row.description;
  return (
    all.find(({ rows }) => rows.some((other) => isSame(other) && !other.isInherited)) ??
    all.find(({ workspace, rows }) => workspace === section.workspace && rows.some(isSame)) ??
    section
  );
}

function typeText(checker: ts.TypeChecker, option: ts.Symbol): string {
  const text = checker.typeToString(checker.getTypeOfSymbol(option));
  return text
    .replaceAll(/ \| undefined|<ArrayBufferLike>|readonly /gu, "")
    .replace(/^\((\(.*)\)$/u, "$1");
}

function isCurrent(symbol: ts.Symbol): boolean {
  return symbol.getJsDocTags().every(({ name }) => name !== "internal");
}

function fileOf(symbol: ts.Symbol): string {
  return symbol.declarations?.[0]?.getSourceFile().fileName ?? "";
}
