import { keyOfText } from "@dt/kv/internal";
import { parse, TomlError } from "smol-toml";
import type { Reading } from "./reading.ts";
import type { Tree } from "./tree.ts";

/** Reads TOML. Dates and times become RFC 3339 strings. Returns undefined for a file with only comments. */
export function readToml(text: string, { problems }: Reading): Tree | undefined {
  const convert = (value: unknown, path: string): Tree => {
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
      ? value.map((item, index) => convert(item, below(index)))
      : new Map(
          Object.entries(value).map(([name, child]) => [
            keyOfText(name),
            convert(child, below(name)),
          ]),
        );
  };
  try {
    const table = parse(text, { integersAsBigInt: "asNeeded" });
    return Object.keys(table).length === 0 ? undefined : convert(table, "");
  } catch (error) {
    if (!(error instanceof TomlError)) {
      throw error;
    }
    // The other lines of the message quote the file, which may hold secrets.
    const [reason] = error.message.split("\n");
    problems.push({ path: "", message: `line ${error.line}, column ${error.column}: ${reason}` });
    return undefined;
  }
}
