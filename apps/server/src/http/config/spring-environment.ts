import { listNamespaces, type KvClient } from "@dt/kv";
import { PollingInstance } from "@dt/kv/internal";
import type { Admitted } from "../console/admission.ts";
import { Parameters } from "../parameters.ts";
import type { HttpResponse } from "../response.ts";
import type { Query } from "../route.ts";
import { keyOf } from "../tree/key-path.ts";
import { noRelease, permits, type ReleaseReader } from "./release-reader.ts";
import { badRequest, parseInstance, type ReleaseRequest } from "./release-request.ts";

/** Spring's name for the settings that all applications share. */
const SHARED = "application";
const MAX_SOURCES = 64;

interface Source {
  /** Spring's client treats a source as profile-specific if its name contains `-PROFILE`. */
  readonly name: string;
  readonly namespace: string;
  /** The shared settings were not requested by name. */
  readonly isImplied: boolean;
}

/** Serves Spring Cloud Config's `/APPLICATION/PROFILES[/LABEL]` from the namespaces `[LABEL/]APPLICATION[/PROFILE]`. */
export async function springEnvironment(
  tree: KvClient,
  reader: ReleaseReader,
  admitted: Admitted,
  query: Query,
): Promise<HttpResponse> {
  const [name = "", profileList = "", label = "", ...more] = query.rest
    .split("/")
    .map((part) => keyOf(part).replaceAll("(_)", "/"));
  const [names, profiles] = [split(name), split(profileList)];
  if (names.length === 0 || profiles.length === 0 || more.length > 0) {
    throw badRequest("the path must be /v1/spring/APPLICATION/PROFILES, with an optional /LABEL");
  }
  const request = parseRequest(query);
  const directory = label === "" ? "" : `${label}/`;
  const parts: Buffer[] = [];
  const versions: string[] = [];
  let isFound = false;
  for (const source of sourcesOf(names, profiles)) {
    const polling = new PollingInstance(directory + source.namespace, request.instance);
    const isSkipped = source.isImplied && !permits(admitted, "read", polling.keys.current);
    const served = isSkipped ? null : await reader.read(admitted, polling, request);
    if (served !== null) {
      await query.memory.reserve("responses", served.body.length);
      const start = `${parts.length === 0 ? "" : ","}{"name":${JSON.stringify(source.name)},"source":`;
      parts.push(Buffer.from(start), served.body, Buffer.from("}"));
      versions.push(`${polling.keys.namespace}@${served.release}`);
      isFound ||= !source.isImplied;
    }
  }
  // Spring Boot requests the default profile before the active ones, and a 404 would stop it.
  if (
    !isFound &&
    !(
      profileList === "default" &&
      (await hasProfiles(
        tree,
        admitted,
        names.map((each) => directory + each),
      ))
    )
  ) {
    throw noRelease(directory + name);
  }
  const head = JSON.stringify({
    name,
    profiles,
    label: label || null,
    version: versions.join(),
    state: null,
  });
  const body = Buffer.concat([
    Buffer.from(`${head.slice(0, -1)},"propertySources":[`),
    ...parts,
    Buffer.from("]}\n"),
  ]);
  return { status: 200, body, contentType: "application/json; charset=utf-8" };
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

/** Returns the sources with the highest precedence first. A later profile wins, and then a later name. */
function sourcesOf(names: readonly string[], profiles: readonly string[]): Source[] {
  const all = [...new Set([SHARED, ...names])];
  if (all.length * (profiles.length + 1) > MAX_SOURCES) {
    throw badRequest(`the applications and profiles select more than ${MAX_SOURCES} namespaces`);
  }
  return [[], ...profiles.map((profile) => [profile])]
    .flatMap((profile) =>
      all.map((name) => ({
        name: `dt:${[name, ...profile].join("-")}`,
        namespace: [name, ...profile].join("/"),
        isImplied: !names.includes(name),
      })),
    )
    .toReversed();
}

async function hasProfiles(
  tree: KvClient,
  admitted: Admitted,
  namespaces: readonly string[],
): Promise<boolean> {
  const readable = namespaces.filter((namespace) =>
    permits(admitted, "read", `config/${namespace}`),
  );
  const found = await Promise.all(readable.map((namespace) => listNamespaces(tree, namespace)));
  return found.flat().some((namespace) => !namespaces.includes(namespace));
}

function split(list: string): string[] {
  return [...new Set(list.split(",").map((item) => item.trim()))].filter((item) => item !== "");
}
