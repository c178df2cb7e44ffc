import { ReleaseKeys, SHARED } from "@dt/kv/internal";
import { Parameters } from "../parameters.ts";
import type { HttpResponse } from "../response.ts";
import type { Query } from "../route.ts";
import { keyOf } from "../tree/key-path.ts";
import { matchesProfiles, PROFILE_OPERATOR } from "../../documents/profile-expression.ts";
import { unitOf } from "../../documents/spring-order.ts";
import {
  noQuorum,
  noRelease,
  type Access,
  type ReleaseReader,
  type ServedRelease,
} from "./release-reader.ts";
import { badRequest, parseInstance, type ReleaseRequest } from "./release-request.ts";

/** The default branches of a Spring Cloud Config repository. Without a directory of that name, they mean no label. */
const DEFAULT_LABELS = new Set(["main", "master"]);
/** These cannot be the names of profiles with settings. */
const OWN_NAMES = new Set(["current", "draft", "history", "instances", "releases"]);
const MAX_SOURCES = 64;

/** The names in the path of a request. */
interface Selection {
  readonly directory: string;
  readonly names: readonly string[];
  readonly profiles: readonly string[];
}

interface Source {
  /** Spring's client treats a source as profile-specific if its name contains `-PROFILE`. */
  readonly name: string;
  readonly keys: ReleaseKeys;
  /** The shared settings were not requested by name. */
  readonly isImplied: boolean;
}

interface Found {
  readonly sources: readonly (Source & ServedRelease)[];
  /** The application has no source for this request, but it has other profiles. */
  readonly hasProfiles: boolean;
}

/** Serves Spring Cloud Config's `/APPLICATION/PROFILES[/LABEL]` from the namespaces `[LABEL/]APPLICATION[/PROFILE]`. */
export async function springEnvironment(
  reader: ReleaseReader,
  query: Query,
): Promise<HttpResponse & { readonly isStale: boolean }> {
  const [name = "", profileList = "", label = "", ...more] = query.rest
    .split("/")
    .map((part) => keyOf(part).replaceAll("(_)", "/"));
  const [names, profiles] = [split(name), split(profileList)];
  if (names.length === 0 || profiles.length === 0 || more.length > 0) {
    throw badRequest("the path must be /v1/spring/APPLICATION/PROFILES, with an optional /LABEL");
  }
  const request = parseRequest(query);
  const access = await reader.admit(query.request, request);
  const { admitted, isStale } = access;
  const isUnlabeled =
    label === "" ||
    (DEFAULT_LABELS.has(label) && !(await hasAny(access, label, [...names, SHARED])));
  const directory = isUnlabeled ? "" : `${label}/`;
  const { sources, hasProfiles } = await find(reader, access, request, {
    directory,
    names,
    profiles,
  });
  // Spring Boot requests the default profile before the active ones, and a 404 would stop it.
  if (sources.length === 0 && !(profileList === "default" && hasProfiles)) {
    for (const each of names) {
      admitted.acl.check(admitted.caller, "read", new ReleaseKeys(directory + each).current);
    }
    throw isStale ? noQuorum() : noRelease(directory + name);
  }
  await query.memory.reserve(
    "responses",
    sources.reduce((bytes, { body }) => bytes + body.length, 0),
  );
  const head = JSON.stringify({
    name,
    profiles,
    label: label || null,
    version: sources.map(({ keys, release }) => `${keys.namespace}@${release}`).join(),
    state: isStale ? "stale" : null,
  });
  const unitsOf = new Map<ServedRelease, ReadonlySet<string>>();
  const body = Buffer.concat([
    Buffer.from(`${head.slice(0, -1)},"propertySources":[`),
    ...sources.flatMap((source, i) => [
      Buffer.from(`${i === 0 ? "" : ","}{"name":${JSON.stringify(source.name)},"source":`),
      withoutOverridden(source, sources, unitsOf),
      Buffer.from("}"),
    ]),
    Buffer.from("]}\n"),
  ]);
  return { status: 200, body, contentType: "application/json; charset=utf-8", isStale };
}

/** Removes the properties that a later document defines in another of the sources. `unitsOf` caches their properties and lists. */
function withoutOverridden(
  { body, overridden }: ServedRelease,
  sources: Found["sources"],
  unitsOf: Map<ServedRelease, ReadonlySet<string>>,
): Buffer {
  const parse = (json: Buffer): Record<string, unknown> =>
    JSON.parse(json.toString()) as Record<string, unknown>;
  const defines = (name: string, property: string): boolean => {
    const source = sources.find(({ keys }) => `/${keys.namespace}`.endsWith(`/${name}`));
    if (source === undefined) {
      return false;
    }
    const units = unitsOf.get(source) ?? new Set(Object.keys(parse(source.body)).map(unitOf));
    unitsOf.set(source, units);
    return units.has(unitOf(property));
  };
  const lost = new Set(
    overridden
      .filter(([property, names]) => names.some((name) => defines(name, property)))
      .map(([property]) => property),
  );
  if (lost.size === 0) {
    return body;
  }
  return Buffer.from(
    JSON.stringify(
      Object.fromEntries(Object.entries(parse(body)).filter(([name]) => !lost.has(name))),
    ),
  );
}

/** Rejects with DT_KV_DENIED if the caller may not read one of the application's sources that exist. */
async function find(
  reader: ReleaseReader,
  access: Access,
  request: ReleaseRequest,
  selection: Selection,
): Promise<Found> {
  const { admitted } = access;
  const { directory, names } = selection;
  const all = [...new Set([SHARED, ...names])];
  checkCount(all.length * (selection.profiles.length + 1));
  const stored = new Map(
    await Promise.all(
      all.map(async (name) => [name, await profilesOf(access, directory + name)] as const),
    ),
  );
  const sources: (Source & ServedRelease)[] = [];
  for (const source of sourcesOf(selection, stored)) {
    const { keys, isImplied } = source;
    // A grant on one namespace must be enough, although Spring also asks for profiles that have no settings.
    const isSkipped =
      !admitted.may("read", keys.current) &&
      (isImplied || (await reader.assignment(access, keys)).revision === 0);
    const served = isSkipped ? null : await reader.read(access, keys, request);
    if (served !== null) {
      sources.push({ ...source, ...served });
    }
  }
  const hasProfiles = [...stored].some(([name, profiles]) =>
    profiles.some((each) => admitted.may("read", `config/${directory}${name}/${each}/current`)),
  );
  return { sources, hasProfiles };
}

/** Spring's client can send headers, but no query parameters. */
function parseRequest({ request, parameters }: Query): ReleaseRequest {
  new Parameters(parameters).finish();
  const described = new Parameters(
    new URLSearchParams(request.headersDistinct["dt-instance"]?.join("&")),
  );
  const client = parseInstance(request, described);
  described.finish();
  return { ...client, style: { format: "spring", prefix: "" }, known: [], problem: null };
}

/** Returns the sources with the highest precedence first. A later profile wins, then an expression, and then a later name. */
function sourcesOf(
  { directory, names, profiles }: Selection,
  stored: ReadonlyMap<string, readonly string[]>,
): Source[] {
  const all = [...stored.keys()];
  const paths = [
    ...all.map((name) => [name]),
    ...[...stored].flatMap(([name, found]) =>
      found
        .filter((each) => PROFILE_OPERATOR.test(each) && matchesProfiles(each, profiles) === true)
        .map((expression) => [name, expression]),
    ),
    ...profiles
      .filter((profile) => !OWN_NAMES.has(profile))
      .flatMap((profile) => all.map((name) => [name, profile])),
  ];
  checkCount(paths.length);
  return paths
    .map((path) => ({
      name: `dt:${path.join("-")}`,
      keys: new ReleaseKeys(directory + path.join("/")),
      isImplied: !names.includes(path[0] ?? ""),
    }))
    .toReversed();
}

function checkCount(count: number): void {
  if (count > MAX_SOURCES) {
    throw badRequest(`the applications and profiles select more than ${MAX_SOURCES} namespaces`);
  }
}

/** Returns the names of the directories directly below a namespace. */
async function profilesOf({ tree }: Access, namespace: string): Promise<string[]> {
  const { root } = new ReleaseKeys(namespace);
  const { entries } = await tree.listKeys(root);
  return entries
    .flatMap(({ key, kind }) => (kind === "directory" ? key.slice(root.length + 1) : []))
    .filter((name) => !OWN_NAMES.has(name));
}

async function hasAny({ tree }: Access, label: string, names: readonly string[]): Promise<boolean> {
  checkCount(names.length);
  const nodes = names.map((name) => tree.get(new ReleaseKeys(`${label}/${name}`).root));
  return (await Promise.all(nodes)).some((node) => node !== null);
}

function split(list: string): string[] {
  return [...new Set(list.split(",").map((item) => item.trim()))].filter((item) => item !== "");
}
