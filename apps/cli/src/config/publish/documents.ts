import { diffValues, type StoredValues } from "@dt/kv";
import { byProfile, sourceOf, SpringOrder, toValues, type Grouping } from "@dt/server/internal";
import type { CliContext } from "../../cli-context.ts";
import { CliError, usageError } from "../../cli-error.ts";
import type { ConnectOptions } from "../../client/connect.ts";
import {
  groupSources,
  printNotes,
  readSources,
  type SourceOptions,
  type Sources,
} from "../../read-documents.ts";
import { listNames } from "./preview-text.ts";
import { ifDenied, readReleases } from "../with-releases.ts";

/** The values for all profiles, and those of each Spring profile. */
export interface Documents {
  readonly values: StoredValues;
  readonly profiles: ReadonlyMap<string, StoredValues>;
  readonly notes: readonly string[];
}

export interface DocumentOptions extends SourceOptions, ConnectOptions {
  /** Default: each profile gets a namespace, unless the current release merges the profiles. */
  readonly profiles?: boolean;
}

const CHOICE = "pass --profiles to give each profile a namespace, or --no-profiles to merge them";

/** Reads the values of a release as `dt kv import` reads them, and prints warnings. Throws DT_CLI_TREE with all problems. */
export async function readDocuments(
  context: CliContext,
  path: string,
  namespace: string,
  options: DocumentOptions,
): Promise<Documents> {
  const sources = await readSources(context.terminal, path, options);
  const grouping =
    options.profiles === false ? null : byProfile(path, namespace, options.profiles === true);
  let documents = toDocuments(sources, options, grouping);
  if (options.profiles === undefined && documents.profiles.size > 0) {
    const current = await unsplitRelease(context, namespace, documents, options);
    if (current !== null) {
      documents = keepLayout(namespace, current, documents, toDocuments(sources, options, null));
    }
  }
  printNotes(context.terminal, documents.notes);
  return documents;
}

/** Returns the documents of each application. Without `grouping`, there is one. Throws like `readDocuments`. */
export function toApplications(
  sources: Sources,
  options: SourceOptions,
  grouping: Grouping | null,
): Map<string, Documents> {
  const subject = `${sources.path} cannot be published`;
  const typed = { ...options, keepsTypes: true };
  const { groups, documents, notes, isEmpty } = groupSources(sources, "", subject, typed, grouping);
  if (isEmpty) {
    const problems = [{ path: "", message: "no documents found" }];
    throw new CliError({ code: "DT_CLI_TREE", subject, problems });
  }
  const order = new SpringOrder(documents);
  const valuesOf = (application: string, profile: string): StoredValues => {
    const source = sourceOf({ application, profile });
    return order.mark(source, toValues(groups.get(source) ?? []));
  };
  return new Map(
    Array.from(
      Map.groupBy(documents, ({ application }) => application),
      ([name, own]) => {
        const named = [...new Set(own.map(({ profile }) => profile))].filter(
          (profile) => profile !== "",
        );
        const profiles = new Map(named.map((profile) => [profile, valuesOf(name, profile)]));
        return [name, { values: valuesOf(name, ""), profiles, notes }];
      },
    ),
  );
}

function toDocuments(
  sources: Sources,
  options: SourceOptions,
  grouping: Grouping | null,
): Documents {
  const [documents] = toApplications(sources, options, grouping).values();
  if (documents === undefined) {
    throw new Error("files with documents have no application");
  }
  return documents;
}

/** Returns the values of the current release, or null if there is none or a profile already has a namespace. */
async function unsplitRelease(
  context: CliContext,
  namespace: string,
  { profiles }: Documents,
  options: ConnectOptions,
): Promise<StoredValues | null> {
  const valuesOf = (name: string): Promise<StoredValues | null> =>
    readReleases(context, name, options, (_, { base }) => base?.values ?? null);
  const current = await valuesOf(namespace);
  for (const profile of current === null ? [] : profiles.keys()) {
    // A login for a merged namespace may have no permission below it.
    if ((await valuesOf(`${namespace}/${profile}`).catch(ifDenied(null))) !== null) {
      return null;
    }
  }
  return current;
}

/** Merges the profiles if `current` was published that way. Throws if that is unclear, and a split would remove keys. */
function keepLayout(
  namespace: string,
  current: StoredValues,
  split: Documents,
  merged: Documents,
): Documents {
  const moved = diffValues(split.values, merged.values).filter(({ after }) => after !== undefined);
  const leaving = moved
    .map(({ key }) => key)
    .filter((key) => current.has(key) && !split.values.has(key));
  // Only a merged release has the conditions of documents, such as `spring.profiles`.
  const profiles = [...split.profiles.values()];
  const conditions = moved.filter(({ key }) => !profiles.some((values) => values.has(key)));
  const isMerged =
    conditions.length > 0
      ? conditions.some(({ key }) => current.has(key))
      : moved.every(({ key }) => current.has(key)) &&
        moved.some(({ key, after }) => String(current.get(key)) === String(after));
  if (isMerged) {
    const note = `warning: the profiles are merged, as in the current release of ${namespace}; ${CHOICE}`;
    return { ...merged, notes: [...merged.notes, note] };
  }
  if (leaving.length === 0) {
    return split;
  }
  const move = `these keys move from ${namespace} to its profiles: ${listNames(leaving)}`;
  if (conditions.length === 0) {
    throw usageError(`${move}; ${CHOICE}`);
  }
  return { ...split, notes: [...split.notes, `warning: ${move}`] };
}
