import { table } from "./markdown.ts";
import { docComment, importBuilt } from "./source.ts";

/** Lists the exit codes in the constant `name` of a source file. */
export async function exitCodes<Name extends string>(name: Name, path: string): Promise<string> {
  const module = await importBuilt<Record<Name, Record<string, number>>>(path);
  const rows = Object.entries<number>(module[name]).map(([key, value]) => [
    String(value),
    docComment(key, path),
  ]);
  return `## Exit codes\n\n${table(["Code", "Meaning"], rows)}`;
}
