import type { StoredValues } from "@dt/kv";
import { CliError } from "../cli-error.ts";
import type { Terminal } from "../terminal.ts";
import { readNodes, type SourceOptions } from "../tree/read-documents.ts";

/** Reads the values of a release as `dt kv import` reads them. Throws DT_CLI_TREE with all problems. */
export async function readDocuments(
  terminal: Terminal,
  path: string,
  options: SourceOptions = {},
): Promise<StoredValues> {
  const subject = `${path} cannot be published`;
  const nodes = await readNodes(terminal, path, "", subject, { ...options, keepsTypes: true });
  if (nodes === null) {
    const problems = [{ path: "", message: "no documents found" }];
    throw new CliError({ code: "DT_CLI_TREE", subject, problems });
  }
  return new Map(
    nodes.map((node) => [node.key, node.kind === "value" ? toBytes(node.value) : null]),
  );
}

/** A copy of a `spelledNumber` would lose its type. */
function toBytes(value: string | Buffer): Buffer {
  return typeof value === "string" ? Buffer.from(value) : value;
}
