import { readFileSync } from "node:fs";
import { join } from "node:path";
import { checkCycles } from "./check-cycles.ts";
import { checkManifests } from "./check-manifests.ts";
import { checkSource } from "./check-source.ts";
import { IMPORT_TABLE, type ImportTable } from "./import-table.ts";
import { readSourceFacts, type ImportSite } from "./source-facts.ts";
import type { Violation } from "./violation.ts";
import { readWorkspaces } from "./workspace.ts";

export interface LayerReport {
  readonly sourceCount: number;
  readonly violations: readonly Violation[];
}

/** Checks the repository under `root`, including generated sources and excluding build output. */
export function checkLayers(root: string, table: ImportTable = IMPORT_TABLE): LayerReport {
  const workspaces = readWorkspaces(root);
  const violations = checkManifests(workspaces, table);
  let sourceCount = 0;
  for (const workspace of workspaces) {
    const graph = new Map<string, readonly ImportSite[]>();
    for (const path of workspace.sources) {
      const file = join(root, workspace.dir, path);
      const facts = readSourceFacts(file, readFileSync(file, "utf8"));
      violations.push(...checkSource(workspace, path, facts, table));
      graph.set(`${workspace.dir}/${path}`, facts.imports);
    }
    sourceCount += graph.size;
    violations.push(...checkCycles(graph));
  }
  return { sourceCount, violations };
}
