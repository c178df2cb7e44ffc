import type { Release, StoredValues } from "@dt/kv";
import { diffValues, isAtOrBelow, secretName, secretsIn, type Origin } from "@dt/kv/internal";
import {
  byProfile,
  flattenTree,
  sourceOf,
  SpringOrder,
  stemOf,
  toValues,
  type Grouping,
  type SpringDocument,
  type TreeProblem,
} from "@dt/server/internal";
import type { CliContext } from "../../cli-context.ts";
import { CliError, usageError } from "../../cli-error.ts";
import type { ConnectOptions } from "../../client/connect.ts";
import { ask, canAsk } from "../../prompt.ts";
import {
  groupSources,
  printNotes,
  readSources,
  type SourceOptions,
  type Sources,
} from "../../input/read-documents.ts";
import { listNames } from "./preview-text.ts";
import { ifDenied, readReleases } from "../with-releases.ts";

/** The values of one namespace. */
export interface Part extends Origin {
  readonly values: StoredValues;
  /** Names the file that gives a secret its value. */
  readonly sourceOfSecret?: SecretSource;
}

export type SecretSource = (key: string, secrets: readonly string[]) => string | undefined;

/** The values for all profiles, and those of each Spring profile. */
export interface Documents {
  readonly common: Part;
  readonly profiles: ReadonlyMap<string, Part>;
  readonly notes: readonly string[];
  /** See `SpringOrder.conflicts`. They depend on the layout, so `checkConflicts` reports them once that is chosen. */
  readonly conflicts: readonly TreeProblem[];
}

export interface DocumentOptions extends SourceOptions, ConnectOptions {
  /** Default: each profile gets a namespace, unless the current release merges the profiles. */
  readonly profiles?: boolean;
  readonly yes: boolean;
}

const CHOICE = "pass --profiles to give each profile a namespace, or --no-profiles to merge them";

/** Reads the values of a release as `dt kv import` reads them, and prints warnings. Throws DT_CLI_TREE with all problems. */
export async function readDocuments(
  context: CliContext,
  paths: readonly string[],
  namespace: string,
  options: DocumentOptions,
): Promise<Documents> {
  const sources = await readSources(context.terminal, paths, options);
  const read = (isSpring?: boolean): Documents => {
    const grouping = isSpring === false ? null : byProfile(paths, namespace, isSpring === true);
    const [only] = toApplications(sources, options, grouping).values();
    if (only === undefined) {
      throw new Error("files with documents have no application");
    }
    return only;
  };
  let documents = read(options.profiles);
  let isGuess = false;
  const isOpen = options.profiles === undefined && documents.profiles.size > 0;
  const current = isOpen ? await unsplitRelease(context, namespace, documents, options) : null;
  if (current !== null) {
    const merged = read(false);
    const choice = await chooseLayout(context, namespace, current, documents, merged, options);
    documents = choice === "split" ? documents : merged;
  }
  checkConflicts(sources, documents);
  const { common, profiles, notes } = documents;
  const names = profilesIn(() => read(true))?.filter((name) => !profiles.has(name));
  printNotes(context.terminal, notes);
  const isImplicit = options.profiles === undefined && names !== undefined && names.length > 0;
  if (isImplicit && !isOpen && paths.every((path) => sources.files.has(path))) {
    // The name of a file that is given by itself, such as `application-prod.yml`, is no decision to merge that profile.
    isGuess = true;
  } else if (isImplicit) {
    const why = isOpen && profiles.size === 0 ? `, as in the current release of ${namespace}` : "";
    const effect = `all instances get the values of ${listNames(names)}`;
    printNotes(context.terminal, [`warning: the profiles are merged${why}; ${CHOICE}; ${effect}`]);
  }
  return { ...documents, common: { ...common, mergedProfiles: isGuess ? undefined : names } };
}

/** Throws DT_CLI_TREE if the files leave it open which of two values wins. */
export function checkConflicts(sources: Sources, documents: Documents | undefined): void {
  const problems = documents?.conflicts ?? [];
  if (problems.length > 0) {
    throw new CliError({ code: "DT_CLI_TREE", subject: subjectOf(sources), problems });
  }
}

function subjectOf({ paths }: Sources): string {
  return `${paths.join(", ")} cannot be published`;
}

/** Returns undefined for files that can only be merged, such as those with an invalid condition. */
function profilesIn(read: () => Documents): string[] | undefined {
  try {
    return [...read().profiles.keys()];
  } catch (error) {
    if (error instanceof CliError && error.code === "DT_CLI_TREE") {
      return undefined;
    }
    throw error;
  }
}

/** Returns the documents of each application. Without `grouping`, there is one. With `named`, the others record their files. Throws like `readDocuments`. */
export function toApplications(
  sources: Sources,
  options: SourceOptions,
  grouping: Grouping | null,
  named?: readonly string[],
): Map<string, Documents> {
  const subject = subjectOf(sources);
  const typed = { ...options, keepsTypes: true };
  const { groups, documents, notes, isEmpty } = groupSources(sources, "", subject, typed, grouping);
  if (isEmpty) {
    const problems = [{ path: "", message: "no documents found" }];
    throw new CliError({ code: "DT_CLI_TREE", subject, problems });
  }
  const order = new SpringOrder(documents);
  const conflicts = order.conflicts(sources.paths);
  const applications = new Map<string, Documents>();
  for (const [application, all] of Map.groupBy(documents, (each) => each.application)) {
    const profiles = new Map<string, Part>();
    for (const [profile, own] of Map.groupBy(all, (each) => each.profile)) {
      const source = sourceOf({ application, profile });
      const values = order.mark(source, toValues(groups.get(source) ?? []));
      const open = named?.includes(application) ? [] : own;
      const files = named && [...new Set(open.map(({ file }) => stemOf(file)))];
      profiles.set(profile, {
        values,
        files,
        mergedProfiles: [],
        sourceOfSecret: fileOfSecret(own),
      });
    }
    const common = profiles.get("") ?? { values: new Map() };
    profiles.delete("");
    applications.set(application, { common, profiles, notes, conflicts });
  }
  return applications;
}

/** The last document wins that has a value for the secret, or for a key above or below it. */
function fileOfSecret(documents: readonly SpringDocument[]): SecretSource {
  const held = new Map<SpringDocument, string[]>();
  return (key, secrets) => {
    const name = secretName(key, secrets);
    const isRelated = (other: string): boolean =>
      secretName(other, secrets) === name || isAtOrBelow(other, key) || isAtOrBelow(key, other);
    const keysOf = ({ tree }: SpringDocument): string[] =>
      secretsIn(toValues(flattenTree(tree, "", [])), secrets).map(([each]) => each);
    const file = documents.findLast((each) =>
      held.getOrInsertComputed(each, keysOf).some(isRelated),
    )?.file;
    return file === "-" ? "stdin" : file;
  };
}

/** Returns the current release, or null if there is none or a profile already has a namespace. */
async function unsplitRelease(
  context: CliContext,
  namespace: string,
  { profiles }: Documents,
  options: ConnectOptions,
): Promise<Release | null> {
  const baseOf = (name: string): Promise<Release | null> =>
    readReleases(context, name, options, (_, { base }) => base);
  const current = await baseOf(namespace);
  for (const profile of current === null ? [] : profiles.keys()) {
    // A login for a merged namespace may have no permission below it.
    if ((await baseOf(`${namespace}/${profile}`).catch(ifDenied(null))) !== null) {
      return null;
    }
  }
  return current;
}

/** Follows what the current release records. If that does not settle it, a terminal asks, and a script gets a usage error. */
async function chooseLayout(
  { terminal }: CliContext,
  namespace: string,
  { values: current, mergedProfiles }: Release,
  { common: { values }, profiles }: Documents,
  merged: Documents,
  { yes }: DocumentOptions,
): Promise<"split" | "merged"> {
  if ([...profiles.keys()].every((name) => mergedProfiles?.includes(name))) {
    return "merged";
  }
  const moved = diffValues(values, merged.common.values).filter(({ after }) => after !== undefined);
  const held = moved.map(({ key }) => key).filter((key) => current.has(key));
  const isUnclear = mergedProfiles?.length !== 0 && held.length > 0;
  const doubt = `the current release of ${namespace} may merge the profiles ${listNames([...profiles.keys()])}`;
  if (isUnclear) {
    const question = `dt: ${doubt}. Give each profile a namespace? [y/n] `;
    const reply = !yes && canAsk(terminal) ? await ask(terminal, question) : "";
    if (!/^(?:y|yes|no?)$/iu.test(reply.trim())) {
      throw usageError(`${doubt}; ${CHOICE}`);
    }
    return /y/iu.test(reply) ? "split" : "merged";
  }
  const leaving = held.filter((key) => !values.has(key));
  if (leaving.length > 0) {
    const move = `these keys move from ${namespace} to its profiles: ${listNames(leaving)}`;
    printNotes(terminal, [`warning: ${move}; ${CHOICE}`]);
  }
  return "split";
}
