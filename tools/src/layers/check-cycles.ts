import { posix } from "node:path";
import type { ImportSite } from "./source-facts.ts";
import type { Violation } from "./violation.ts";

/** The imports of each source, by its path from the root. */
export type ImportGraph = ReadonlyMap<string, readonly ImportSite[]>;

/** Reports each import that closes a cycle in a depth-first search. Type imports count. */
export function checkCycles(graph: ImportGraph): Violation[] {
  const violations: Violation[] = [];
  const visited = new Set<string>();
  const path: string[] = [];
  const visit = (file: string): void => {
    visited.add(file);
    path.push(file);
    for (const { specifier, line } of graph.get(file) ?? []) {
      if (!specifier.startsWith(".")) {
        continue;
      }
      const target = posix.join(posix.dirname(file), specifier);
      if (path.includes(target)) {
        const cycle = [file, ...path.slice(path.indexOf(target))];
        const names = cycle.map((each) => posix.relative(posix.dirname(file), each));
        const message = `${names.join(" -> ")}; move the shared code to its own file, or depend on an interface`;
        violations.push({ file, line, rule: "import-cycle", message });
      } else if (!visited.has(target)) {
        visit(target);
      }
    }
    path.pop();
  };
  for (const file of graph.keys()) {
    if (!visited.has(file)) {
      visit(file);
    }
  }
  return violations;
}
