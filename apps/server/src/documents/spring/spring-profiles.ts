import { SHARED } from "@dt/kv/internal";
import { basename } from "node:path";
import { matchesProfiles, PROFILE_OPERATOR } from "./profile-expression.ts";
import { ON_PROFILE, relaxed, stemOf, type SpringDocument } from "./spring-order.ts";
import type { Reading } from "../reading.ts";
import { BLANK, isTreeList, isTreeMap, type MapKey, type Tree } from "../tree.ts";

/** Assigns the documents of the files to applications and profiles. */
export type Grouping = (
  files: readonly string[],
) => (file: string, documents: readonly Tree[], reading: Reading) => SpringDocument[];

/** Matches `ON_PROFILE`, and `spring.profiles` of Spring Boot before 2.4, in the form that `relaxed` returns. */
const CONDITION = /^spring\.(?:config\.activate\.onprofile|profiles)(?:\[\d+\])?$/u;
const PLATFORM = "spring.config.activate.oncloudplatform";
const SPRING_NAMES = ["application", "bootstrap"];
/** A profile becomes the last segment of a namespace. */
const INVALID = /[/\p{Cc}]|^(?:current|draft|history|instances|releases)$/u;

/**
 * Groups documents by Spring profile, with "" for those of all profiles. An expression such as `!prod` is a profile of its
 * own. In a directory, `application-PROFILE.yml` belongs to a profile. So does `NAME-PROFILE.yml` for the namespace's last
 * segment, if `isSpring` is set or the directory has a file such as `application.yml`.
 */
export function byProfile(
  paths: readonly string[],
  namespace: string,
  isSpring: boolean,
): Grouping {
  const own = basename(namespace);
  return (files) => {
    const hasSpringFile = files.some((file) =>
      SPRING_NAMES.includes(stemOf(file).split("-")[0] ?? ""),
    );
    const names = [...(isSpring || hasSpringFile ? [own] : []), ...SPRING_NAMES];
    return (file, documents, reading) => {
      const stem = paths.includes(file) && !isSpring ? "" : stemOf(file);
      const name = stem === own ? undefined : names.find((each) => stem.startsWith(`${each}-`));
      const ofFile = name === undefined ? "" : stem.slice(name.length + 1);
      // The files of a profile may be published in that profile's namespace.
      return toDocuments(file, own, ofFile, documents, reading).map((each) =>
        each.profile === own && namespace !== own ? { ...each, profile: "" } : each,
      );
    };
  };
}

/** Returns each application and profile for which Spring's server reads a file. The last has the profile "". */
export function splitsOf(stem: string): [application: string, profile: string][] {
  const ends = [...stem.matchAll(/(?<=.)-(?=.)|$/gsu)];
  return ends.map(({ index }) => [stem.slice(0, index), stem.slice(index + 1)]);
}

/**
 * Groups the files of a Spring Cloud Config repository. Spring's server is told an application's name, but here `a-b.yml` can be the
 * profile `b` of `a` or the application `a-b`. It is a profile if `a` is in `applications` or has a file, or else if `b` is a known profile.
 */
export function byApplication(
  applications: readonly string[],
  profiles: ReadonlySet<string>,
): Grouping {
  return (files) => {
    const stems = new Set([SHARED, ...files.map(stemOf)]);
    return (file, documents, reading) => {
      const splits = splitsOf(stemOf(file));
      const [application = stemOf(file), profile = ""] =
        splits.findLast(([name]) => applications.includes(name)) ??
        splits.find(([name, rest]) => rest !== "" && stems.has(name)) ??
        splits.find(([, rest]) => profiles.has(rest)) ??
        [];
      // A file without settings empties its namespace.
      const trees = documents.length === 0 ? [new Map()] : documents;
      return toDocuments(file, application, profile, trees, reading);
    };
  };
}

/** Returns one copy of each document for each of its profiles. */
function toDocuments(
  file: string,
  application: string,
  fileProfile: string,
  documents: readonly Tree[],
  reading: Reading,
): SpringDocument[] {
  return documents.flatMap((document) => {
    const conditions: string[] = [];
    const tree = withoutConditions(document, "", conditions, reading) ?? new Map();
    return profilesOf(fileProfile, conditions, reading).map((profile) => {
      // Spring Boot also requests the default profile, and must then be able to drop this source.
      const isConditional =
        PROFILE_OPERATOR.test(profile) || (profile === "default" && conditions.length > 0);
      return {
        file,
        application,
        profile,
        fileProfile,
        tree: isConditional && isTreeMap(tree) ? new Map([...tree, [ON_PROFILE, profile]]) : tree,
      };
    });
  });
}

/** Returns the profiles to which a document applies. */
function profilesOf(ofFile: string, conditions: readonly string[], reading: Reading): string[] {
  const listed = conditions
    .flatMap((text) => text.split(","))
    .map((text) => text.trim())
    .filter(Boolean);
  const malformed = listed.find((text) => matchesProfiles(text, []) === null);
  if (malformed !== undefined) {
    reading.problems.push({
      path: "",
      message: `the profile "${malformed}" is neither one word nor an expression such as a & (b | !c)`,
    });
    return [];
  }
  const alternatives = listed
    .map((text) => text.replace(/\s/gu, ""))
    .flatMap((text) => (/[!&()]/u.test(text) ? text : text.split("|")));
  const profiles = alternatives.map((each) =>
    ofFile === "" || each === ofFile ? each : `${ofFile}&(${each})`,
  );
  const invalid = [ofFile, ...profiles].find((profile) => INVALID.test(profile));
  if (invalid !== undefined) {
    reading.problems.push({
      path: "",
      message: `the profile ${invalid} cannot be part of a namespace's name`,
    });
  }
  return profiles.length === 0 ? [ofFile] : [...new Set(profiles)];
}

/** Moves the profile conditions, nested or with dots, to `found`. Returns undefined if nothing else remains. */
function withoutConditions(
  tree: Tree,
  name: string,
  found: string[],
  reading: Reading,
): Tree | undefined {
  if (!isTreeMap(tree)) {
    if (name === PLATFORM) {
      const message =
        "a document for one cloud platform cannot be served; give it a profile, or pass --no-profiles";
      reading.problems.push({ path: "", message });
    }
    if (!CONDITION.test(name)) {
      return tree;
    }
    for (const each of isTreeList(tree) ? tree : [tree]) {
      // A nested collection becomes an invalid expression.
      found.push(
        isTreeList(each) || isTreeMap(each) ? "(" : String(each === BLANK ? "" : (each ?? "")),
      );
    }
    return undefined;
  }
  if (tree.size === 0 || !(name === "" || name.startsWith("spring"))) {
    return tree;
  }
  const rest = new Map<MapKey, Tree>();
  for (const [key, child] of tree) {
    const kept = withoutConditions(
      child,
      `${name}${name === "" ? "" : "."}${relaxed(key)}`,
      found,
      reading,
    );
    if (kept !== undefined) {
      rest.set(key, kept);
    }
  }
  return rest.size === 0 ? undefined : rest;
}
