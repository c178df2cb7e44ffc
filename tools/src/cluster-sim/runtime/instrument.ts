import { parseSync, type Expression } from "oxc-parser";

/** Constants with state that their declarations do not show. One that is missing here makes a seed depend on earlier seeds. */
const STATEFUL = new Set(["FREE", "SPARE", "SCRATCH", "PROCESS"]);
const COLLECTIONS = new Set(["Map", "Set", "WeakMap", "WeakSet"]);
const STATELESS = new Set(["AsyncLocalStorage", "OptionChecker", "TextEncoder"]);
/** The simulation never loads these. */
const UNUSED_IMPORTS = new Set(["@dt/bench", "./sim/sim-command.js"]);

/**
 * Prepares a built module of the product: it registers its variables, and `import()` takes no real time.
 * All code keeps its position, for stack traces and coverage.
 */
export function instrument(url: string, source: string): string {
  const variables: { name: string; initializer: string; isConstant: boolean }[] = [];
  let code = source;
  const mayHaveState = /^(export )?(let |const \w+ = (new |\[\]|Array|random))/mu.test(source);
  for (const statement of mayHaveState ? parseSync(url, source).program.body : []) {
    const node = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
    if (node?.type !== "VariableDeclaration" || node.kind === "var") {
      continue;
    }
    const isConstant = node.kind === "const";
    for (const { id, init } of node.declarations) {
      if (id.type === "Identifier" && (!isConstant || hasState(id.name, init))) {
        const initializer = init === null ? "undefined" : source.slice(init.start, init.end);
        variables.push({ name: id.name, initializer, isConstant });
        code = code.slice(0, node.start) + code.slice(node.start).replace(/^const/u, "let  ");
      }
    }
  }
  const added: string[] = [];
  code = code.replaceAll(/(?<=await )import\("([^"]+)"\)/gu, (call, specifier: string) => {
    if (UNUSED_IMPORTS.has(specifier)) {
      return call;
    }
    const name = `$m${added.length}`;
    added.push(`import * as ${name} from "${specifier}";`);
    return name.padEnd(call.length);
  });
  if (variables.length > 0) {
    const saves = variables.flatMap(({ name, isConstant }, at) =>
      isConstant ? [] : `$[${at}] = ${name};`,
    );
    added.push(`import { modules as $modules } from "${new URL("context-switch.js", import.meta.url).href}";
      $modules.push({
        reset: () => [${variables.map(({ name, initializer }) => `${name} = ${initializer}`).join()}],
        save: ${saves.length === 0 ? "null" : `($) => { ${saves.join("")} }`},
        restore($) { ${variables.map(({ name }, at) => `${name} = $[${at}];`).join("")} },
      });`);
  }
  return [code, ...added].join("\n");
}

function hasState(name: string, init: Expression | null): boolean {
  const isVariable = /^[a-z]/u.test(name);
  if (init?.type === "NewExpression" && init.callee.type === "Identifier") {
    return COLLECTIONS.has(init.callee.name)
      ? init.arguments.length === 0
      : isVariable && !STATELESS.has(init.callee.name);
  }
  return (
    STATEFUL.has(name) ||
    (isVariable && init?.type === "ArrayExpression" && init.elements.length === 0)
  );
}
