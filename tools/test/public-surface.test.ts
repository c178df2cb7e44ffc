import { TypeScript as ts } from "typedoc";
import { expect, test } from "vitest";
import { entryPoints } from "../src/references/entry-points.ts";
import { CURRENT, root, shownNames } from "./guides/sources.ts";

const modules = entryPoints(root);
const program = ts.createProgram([...modules.keys()], { strict: true, types: ["node"] });
const checker = program.getTypeChecker();

const original = (symbol: ts.Symbol): ts.Symbol =>
  symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;

const exported = [...modules].flatMap(([file, module]) =>
  checker
    .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!)
    .map((symbol) => ({ module, name: symbol.name, symbol: original(symbol) })),
);

/** Adds the types that the public members of these declarations name, and theirs. */
function withTheirTypes(roots: readonly ts.Symbol[]): Set<ts.Symbol> {
  const needed = new Set(roots);
  const visit = (node: ts.Node): void => {
    const symbol = ts.isIdentifier(node) ? checker.getSymbolAtLocation(node) : undefined;
    if (symbol !== undefined) {
      needed.add(original(symbol));
    } else if (!ts.getJSDocTags(node).some(({ tagName }) => tagName.text === "internal")) {
      node.forEachChild(visit);
    }
  };
  for (const { declarations = [] } of needed) {
    declarations
      .filter((each) => !ts.isSourceFile(each))
      .filter((each) => !each.getSourceFile().fileName.includes("/node_modules/"))
      .forEach(visit);
  }
  return needed;
}

test("every export is in the manual, or is a type that such an export needs", () => {
  const shown = shownNames(CURRENT);
  const needed = withTheirTypes(
    exported.flatMap(({ name, symbol }) => (shown.has(name) ? symbol : [])),
  );
  expect(exported.map(({ name }) => name)).toContain("KvClient");
  const others = exported.filter(({ symbol }) => !needed.has(symbol));
  expect(others.map(({ module, name }) => `${module} ${name}`)).toEqual([]);
});
