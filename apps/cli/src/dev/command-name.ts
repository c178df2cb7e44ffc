import { basename, dirname } from "node:path";

/** How to call dt in a hint, given the path that started it. A project's dt is not on the PATH of another terminal. */
export function commandName(path: string = process.argv[1] ?? ""): string {
  return basename(path) === "dt" && basename(dirname(path)) !== ".bin" ? "dt" : "npx dt";
}
