import { existsSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";

/**
 * How to call dt in a hint, given the path that started it. A project's dt is not on the PATH of another terminal,
 * and npx would download an unrelated package outside the project.
 */
export function commandName(
  path: string = process.argv[1] ?? "",
  cwd: string = process.cwd(),
): string {
  if (basename(path) === "dt" && basename(dirname(path)) !== ".bin") {
    return "dt";
  }
  for (let project = cwd; project !== dirname(project); project = dirname(project)) {
    const command = join(project, "node_modules/.bin/dt");
    if (existsSync(command)) {
      return relative(cwd, command);
    }
  }
  return "dt";
}
