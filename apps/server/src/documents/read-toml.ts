import { keyOfText } from "@dt/kv/internal";
import { parse, TomlError } from "smol-toml";
import { MAX_DEPTH, TOO_DEEP } from "./input-limits.ts";
import type { Reading } from "./reading.ts";
import type { Tree } from "./tree.ts";

/** Reads TOML. Dates and times become RFC 3339 strings. Returns undefined for a file with only comments. */
export function readToml(text: string, { problems }: Reading): Tree | undefined {
  const convert = (value: unknown, path: string, depth: number): Tree => {
    if (depth > MAX_DEPTH) {
      // The tree is already too deep for `excessOf`.
      return null;
    }
    if (value instanceof Date) {
      const written = value.toISOString().replace(".000", "");
      // The parser turns February 30 into a day in March.
      if (!text.includes(/^\d{4}-\d\d-\d\d/u.exec(written)?.[0] ?? "")) {
        problems.push({ path, message: "the date does not exist" });
      }
      return written;
    }
    if (typeof value !== "object" || value === null) {
      return value as Tree;
    }
    const below = (name: string | number): string => (path === "" ? `${name}` : `${path}/${name}`);
    return Array.isArray(value)
      ? value.map((item, index) => convert(item, below(index), depth + 1))
      : new Map(
          Object.entries(value).map(([name, child]) => [
            keyOfText(name),
            convert(child, below(name), depth + 1),
          ]),
        );
  };
  try {
    const table = parse(text, { integersAsBigInt: "asNeeded", maxDepth: MAX_DEPTH });
    return Object.keys(table).length === 0 ? undefined : convert(table, "", 0);
  } catch (error) {
    if (!(error instanceof TomlError)) {
      throw error;
    }
    // The other lines of the message quote the file, which may hold secrets.
    const [first = ""] = error.message.split("\n");
    const reason = first.includes("excessively nested") ? TOO_DEEP : first;
    problems.push({ path: "", message: `line ${error.line}, column ${error.column}: ${reason}` });
    return undefined;
  }
}
