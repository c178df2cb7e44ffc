import type { IncomingMessage } from "node:http";
import type { Instance } from "@dt/kv";
import { ReleaseKeys } from "@dt/kv/internal";
import { HttpError } from "../http-error.ts";
import { Parameters } from "../parameters.ts";
import type { Query } from "../route.ts";
import { VARIABLE_PREFIX } from "./flat-formats.ts";
import { RELEASE_FORMATS, type ReleaseFormat, type ReleaseStyle } from "./release-formats.ts";

const MAX_WAIT_MS = 600_000;
const MAX_INSTANCE_CHARACTERS = 4096;
const MAX_PROBLEM_CHARACTERS = 1000;
const MAX_BASES = 8;
/** Starts with the release of each namespace. A proxy may weaken an ETag, and a script may lose its quotes. */
const ETAG = /\b((?:\d{1,15}\.){0,8}\d{1,15})-[0-9a-f]{16}\b/gu;

/** What a client requests, and what it reports about itself. */
export interface ReleaseRequest {
  readonly instance: Instance;
  /** Only a client that sends an ID is recorded as an instance. */
  readonly hasId: boolean;
  /** Without a quorum, the client accepts the last known release. */
  readonly allowsStale: boolean;
  readonly style: ReleaseStyle;
  /** The namespaces whose settings the requested one overrides. The last one wins. */
  readonly bases: readonly ReleaseKeys[];
  /** The responses that the client has, with the release of each namespace. The first is the one that it reports on. */
  readonly known: readonly { readonly etag: string; readonly releases: readonly number[] }[];
  /** Why the client rejected that response, or null. */
  readonly problem: string | null;
}

export interface PollRequest extends ReleaseRequest {
  readonly style: ReleaseStyle & { readonly format: ReleaseFormat };
  readonly waitMs: number;
}

/** Parses a request to `/v1/config`. Throws DT_HTTP_REQUEST. */
export function parsePoll({ request, parameters: given }: Query): PollRequest {
  const parameters = new Parameters(given);
  const name = parameters.text("format") ?? "json";
  const format = RELEASE_FORMATS.find((each) => each === name);
  const prefix = parameters.text("prefix") ?? "";
  const bases = parameters.texts("base").map((base) => new ReleaseKeys(base));
  const waitMs = parameters.integer("waitMs") ?? 0;
  const problem = parameters.text("problem")?.slice(0, MAX_PROBLEM_CHARACTERS) || null;
  const client = parseInstance(request, parameters);
  parameters.finish();
  if (format === undefined) {
    throw badRequest(`format: must be one of ${RELEASE_FORMATS.join(", ")}`);
  }
  if (!VARIABLE_PREFIX.test(prefix) || (prefix !== "" && format !== "env")) {
    throw badRequest("prefix: must be the start of a variable name, and needs format=env");
  }
  if (waitMs > MAX_WAIT_MS) {
    throw badRequest(`waitMs: must be at most ${MAX_WAIT_MS}`);
  }
  if (bases.length > MAX_BASES) {
    throw badRequest(`base: must be given at most ${MAX_BASES} times`);
  }
  const tags = [...(request.headers["if-none-match"] ?? "").matchAll(ETAG)];
  const known = tags
    .map(([tag, numbers = ""]) => ({ etag: `"${tag}"`, releases: numbers.split(".").map(Number) }))
    .filter(({ releases }) => releases.length === bases.length + 1);
  if (problem !== null && (known.length === 0 || !client.hasId)) {
    throw badRequest("problem: needs an id, and the rejected release's ETag in If-None-Match");
  }
  return { ...client, style: { format, prefix }, bases, known, problem, waitMs };
}

/** Reads `id`, `address`, `label` and `allowStale`. Throws DT_HTTP_REQUEST. */
export function parseInstance(
  { socket }: IncomingMessage,
  parameters: Parameters,
): Pick<ReleaseRequest, "instance" | "hasId" | "allowsStale"> {
  const id = parameters.text("id");
  const given = parameters.texts("address");
  if (id === "" || given.includes("")) {
    throw badRequest("id and address must not be empty");
  }
  const labels = new Map<string, string>();
  for (const text of parameters.texts("label")) {
    const at = text.indexOf("=");
    if (at < 1 || labels.has(text.slice(0, at))) {
      throw badRequest("label: must be NAME=VALUE, once for each name");
    }
    labels.set(text.slice(0, at), text.slice(at + 1));
  }
  const [address = (socket.remoteAddress ?? "").replace(/^::ffff:/u, ""), ...others] = given;
  const instance = {
    id: id ?? address,
    addresses: [address, ...others],
    labels: Object.fromEntries(labels),
  };
  if (JSON.stringify(instance).length > MAX_INSTANCE_CHARACTERS) {
    throw badRequest(`id, address and label exceed ${MAX_INSTANCE_CHARACTERS} characters`);
  }
  return { instance, hasId: id !== null, allowsStale: parameters.flag("allowStale") };
}

export function badRequest(message: string): HttpError {
  return new HttpError("DT_HTTP_REQUEST", message);
}
