import { errorCode } from "@dt/cluster/internal";
import { parseJson } from "@dt/codec/internal";
import { ReleaseKeys, SHARED, unitOf } from "@dt/kv/internal";
import { Parameters } from "../parameters.ts";
import type { HttpResponse } from "../response.ts";
import type { Query } from "../route.ts";
import { keyOf } from "../tree/key-path.ts";
import { matchesProfiles, PROFILE_OPERATOR } from "../../documents/spring/profile-expression.ts";
import { ON_PROFILE, sourceOf } from "../../documents/spring/spring-order.ts";
import { splitsOf } from "../../documents/spring/spring-profiles.ts";
import { exactJson } from "./nested-formats.ts";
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
const MAX_SPLITS = 12;
const UNUSABLE = /^DT_KV_(?:KEY_\w+|NOT_DIRECTORY|RELEASE_(?:DAMAGED|UNKNOWN)|REQUEST_MALFORMED)$/u;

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
  /** The requested application, and the profile if there is one. */
  readonly path: readonly string[];
}

type Found = Source & ServedRelease;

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
  const selection = { directory, names, profiles };
  const sources = await find(reader, access, request, selection);
  // Spring Boot requests the default profile before the active ones, and a 404 would stop it.
  if (
    sources.length === 0 &&
    !(profileList === "default" && (await hasProfiles(reader, access, request, selection)))
  ) {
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
  sources: readonly Found[],
  unitsOf: Map<ServedRelease, ReadonlySet<string>>,
): Buffer {
  // A float such as 1.0 must keep its spelling.
  const parse = (json: Buffer): Record<string, unknown> =>
    parseJson(json.toString(), (_name, value, { source } = {}) =>
      typeof value === "number" ? exactJson.rawJSON(source ?? String(value)) : value,
    ) as Record<string, unknown>;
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

/** Rejects with DT_KV_DENIED if the caller may not read one of the sources that exist, unless it is withheld. */
async function find(
  reader: ReleaseReader,
  access: Access,
  request: ReleaseRequest,
  selection: Selection,
): Promise<Found[]> {
  const { admitted } = access;
  const { directory, names } = selection;
  const all = [...new Set([SHARED, ...names])];
  checkCount(all.length * (selection.profiles.length + 1));
  const stored = new Map(
    await Promise.all(
      all.map(async (name) => [name, await profilesOf(access, directory + name)] as const),
    ),
  );
  const wanted = sourcesOf(selection, stored);
  // A grant on only the policy shows that the shared settings are withheld on purpose.
  const shared = new ReleaseKeys(directory + SHARED);
  const isSharedWithheld =
    admitted.may("read", shared.policy) && !admitted.may("read", shared.current);
  const own: Found[] = [];
  for (const source of wanted) {
    const { keys, path } = source;
    // A grant on one namespace must be enough, although Spring also asks for profiles that have no settings.
    const isSkipped =
      !admitted.may("read", keys.current) &&
      ((isSharedWithheld && !names.includes(path[0] ?? "")) ||
        (await reader.assignment(access, keys)).revision === 0);
    const served = isSkipped ? null : await reader.read(access, keys, forProfile(request, path[1]));
    if (served !== null) {
      own.push({ ...source, ...served });
    }
  }
  const sources: Found[] = [];
  for (const source of wanted) {
    const [name = ""] = source.path;
    sources.push(...own.filter(({ keys }) => keys === source.keys));
    // The owner of a similar name must not be able to add settings to a published application.
    const isClosed = own.some(
      ({ path, files }) => path[0] === name && (admitted.acl.guard.isOn || files.length === 0),
    );
    const isFound = own.some(
      ({ keys, files }) => keys === source.keys || files.includes(source.path.join("-")),
    );
    if (name !== SHARED && !isClosed && !isFound) {
      sources.push(...(await findFile(reader, access, request, selection, source)));
    }
  }
  return sources;
}

function forProfile(request: ReleaseRequest, profile: string = ""): ReleaseRequest {
  return PROFILE_OPERATOR.test(profile)
    ? { ...request, style: { ...request.style, condition: profile } }
    : request;
}

/** Returns the readable namespaces of other applications that were imported from the file of a source, such as `web-prod` for `web/prod`. */
async function findFile(
  reader: ReleaseReader,
  access: Access,
  request: ReleaseRequest,
  { directory, profiles }: Selection,
  { name, path }: Source,
): Promise<Found[]> {
  const file = path.join("-");
  const found: Found[] = [];
  const search = async ([application, ofFile]: [string, string]): Promise<void> => {
    const conditions = (await profilesOf(access, directory + application)).filter(
      (each) => each !== ofFile && matchesProfiles(each, [...profiles, ofFile]) === true,
    );
    for (const profile of [...conditions.slice(0, MAX_SOURCES), ofFile]) {
      const keys = new ReleaseKeys(directory + sourceOf({ application, profile }));
      const mayRead = [keys.current, keys.releases].every((k) => access.admitted.may("read", k));
      const served = mayRead
        ? await reader.read(access, keys, { ...forProfile(request, profile), file })
        : null;
      if (served !== null) {
        // The client evaluates the condition, and `ofFile` is not among its profiles.
        const field = `"${ON_PROFILE}":"`;
        const body = Buffer.from(String(served.body).replace(`${field}${ofFile}&`, field));
        found.push({ ...served, name: `${name} (${keys.namespace})`, keys, path, body });
      }
    }
  };
  for (const each of splitsOf(file).slice(-MAX_SPLITS)) {
    await (each[0] === path[0] ? null : search(each).catch(unlessUnusable));
  }
  return found;
}

/** Whether the caller may read a namespace that can be a profile of these applications, such as `web/prod` or an imported `web-prod`. */
async function hasProfiles(
  reader: ReleaseReader,
  access: Access,
  request: ReleaseRequest,
  { directory, names }: Selection,
): Promise<boolean> {
  const isImported = async (key: string): Promise<boolean> => {
    const keys = new ReleaseKeys(key.slice("config/".length));
    const file = keys.namespace.slice(directory.length).replace("/", "-");
    const mayRead = access.admitted.may("read", keys.releases);
    return (
      mayRead && (await reader.read(access, keys, { ...request, hasId: false, file })) !== null
    );
  };
  const starts = [SHARED, ...names].flatMap((name) => [
    `${name}/`,
    ...splitsOf(name).map(([application, profile]) => `${sourceOf({ application, profile })}-`),
  ]);
  for (const start of starts.slice(0, MAX_SOURCES).map((each) => `config/${directory}${each}`)) {
    const parent = start.slice(0, start.lastIndexOf("/"));
    const startAfter = start.endsWith("/") ? undefined : start;
    const page = await access.tree.listKeys(parent, { startAfter }).catch(unlessUnusable);
    for (const { key, kind } of page?.entries ?? []) {
      const isNamespace = kind === "directory" && !OWN_NAMES.has(key.slice(parent.length + 1));
      if (
        isNamespace &&
        key.startsWith(start) &&
        access.admitted.may("read", `${key}/current`) &&
        (startAfter === undefined || (await isImported(key).catch(unlessUnusable)))
      ) {
        return true;
      }
    }
  }
  return false;
}

/** Another application's namespace that is corrupt or has an invalid name must not fail a request. */
function unlessUnusable(error: unknown): Promise<null> {
  return UNUSABLE.test(errorCode(error)) ? Promise.resolve(null) : Promise.reject(error);
}

/** Spring's client can send headers, but no query parameters. */
function parseRequest({ request, parameters }: Query): ReleaseRequest {
  new Parameters(parameters).finish();
  const described = new Parameters(
    new URLSearchParams(request.headersDistinct["dt-instance"]?.join("&")),
  );
  const client = parseInstance(request, described);
  described.finish();
  return {
    ...client,
    style: { format: "spring", prefix: "" },
    bases: [],
    known: [],
    problem: null,
  };
}

/** Returns the sources with the highest precedence first. A later profile wins, then an expression, and then a later name. */
function sourcesOf(
  { directory, profiles }: Selection,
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
      path,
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
