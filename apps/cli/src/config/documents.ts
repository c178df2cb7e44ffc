import type { StoredValues } from "@dt/kv";
import { byProfile, toValues } from "@dt/server/internal";
import { CliError } from "../cli-error.ts";
import type { Terminal } from "../terminal.ts";
import { readGroups, type SourceOptions } from "../read-documents.ts";

/** The values for all profiles, and those of each Spring profile. */
export interface Documents {
  readonly values: StoredValues;
  readonly profiles: ReadonlyMap<string, StoredValues>;
}

/** Reads the values of a release as `dt kv import` reads them. Throws DT_CLI_TREE with all problems. */
export async function readDocuments(
  terminal: Terminal,
  path: string,
  namespace: string,
  options: SourceOptions & { readonly profiles?: boolean },
): Promise<Documents> {
  const subject = `${path} cannot be published`;
  const grouping =
    options.profiles === false ? null : byProfile(path, namespace, options.profiles === true);
  const groups = await readGroups(
    terminal,
    path,
    "",
    subject,
    { ...options, keepsTypes: true },
    grouping,
  );
  if (groups.size === 0) {
    const problems = [{ path: "", message: "no documents found" }];
    throw new CliError({ code: "DT_CLI_TREE", subject, problems });
  }
  const profiles = new Map(Array.from(groups, ([name, nodes]) => [name, toValues(nodes)]));
  const values = profiles.get("") ?? new Map();
  profiles.delete("");
  return { values, profiles };
}
