import { is, messageOf } from "@dt/codec/internal";
import { CALLERS } from "../client/connect.ts";
import { MAX_CALLER_LENGTH } from "../definition/description.ts";
import { checker, INPUT, MethodError, optionsError, SHARD } from "../errors.ts";
import { eventStream } from "./event-stream.ts";
import { describeFailure, RequestError } from "./failures.ts";

const MAX_BODY_BYTES = 1 << 20;
const HEADERS = { "cache-control": "no-store" };

/** The options of `fetchHandler`. */
export interface FetchOptions<Name extends string = string> {
  /** The methods to expose. The others respond with 404. */
  readonly methods: readonly Name[];
  /**
   * Authenticates a request, and returns the `caller` that the method sees, such as `user:ann`. Null or undefined responds with 401. It must not
   * read the body. If it throws, the handler rejects. It is called again every 25 seconds during a live read, which ends if the result differs.
   */
  readonly caller: (
    request: Request,
  ) => string | null | undefined | Promise<string | null | undefined>;
}

const RULES = { methods: is.array, caller: is.func };

/**
 * Creates a handler for Hono, or any server that takes a `fetch` function. The last segment of the path names the method. `POST` calls
 * it with a JSON body. `GET` calls a read with JSON in the parameter `input`, and is a live read if it accepts `text/event-stream`.
 * A retried request runs again, because there are no idempotency keys. Throws DT_RPC_OPTIONS.
 */
export function fetchHandler<Client extends AsyncDisposable>(
  client: Client,
  options: FetchOptions<Exclude<keyof Client & string, "close">>,
): (request: Request) => Promise<Response> {
  const service = CALLERS.get(client);
  if (service === undefined) {
    throw optionsError("client: must be the result of connect");
  }
  checker.check(options, RULES);
  checker.resolve(options, { methods: [], caller: options.caller }, RULES);
  const exposed = new Set<string>(options.methods);

  const respond = async (request: Request, caller: string): Promise<Response> => {
    if (typeof caller !== "string" || caller.length > MAX_CALLER_LENGTH) {
      throw new RequestError(
        500,
        `the caller must be a string of at most ${MAX_CALLER_LENGTH} characters`,
      );
    }
    const { pathname, searchParams } = new URL(request.url);
    const name = pathname.slice(pathname.lastIndexOf("/") + 1);
    if (!exposed.has(name)) {
      throw new RequestError(404, "there is no such method");
    }
    const shard = shardOf(searchParams.get("shard"));
    const call = async (input: unknown): Promise<Response> => {
      const { signal, method } = request;
      const result = await service.call(name, input, { caller, shard, signal }, method === "POST");
      return Response.json(result ?? null, { headers: HEADERS });
    };
    if (request.method === "POST") {
      return call(parseInput(await readBody(request)));
    }
    const isRead = (await service.describe(name, {})).kind === "read";
    if (request.method !== "GET" || !isRead) {
      const response = failureResponse(new RequestError(405, "use POST, or GET for a read"));
      response.headers.set("allow", isRead ? "GET, POST" : "POST");
      return response;
    }
    const input = parseInput(searchParams.get("input") ?? "");
    if (request.headers.get("accept")?.includes("text/event-stream") !== true) {
      return call(input);
    }
    return eventStream(
      request,
      (signal) => service.watch(name, input, { caller, shard, signal }),
      async () => (await options.caller(request)) === caller,
    );
  };

  return async (request) => {
    const caller = (await options.caller(request)) ?? "";
    return caller === ""
      ? failureResponse(new RequestError(401, "the request has no caller"))
      : respond(request, caller).catch(failureResponse);
  };
}

function failureResponse(error: unknown): Response {
  const { status, body } = describeFailure(error);
  return Response.json(body, { status, headers: HEADERS });
}

/** A browser sends this content type to another origin only after a preflight, so another site cannot forge a write. */
async function readBody({ headers, body }: Request): Promise<string> {
  if (!/^application\/json\s*(?:;|$)/iu.test(headers.get("content-type") ?? "")) {
    throw new RequestError(415, "the content type must be application/json");
  }
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of (body ?? []) as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > MAX_BODY_BYTES) {
      throw new RequestError(413, "the body exceeds 1 MiB");
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

function parseInput(json: string): unknown {
  try {
    return json === "" ? undefined : JSON.parse(json);
  } catch (cause) {
    throw new MethodError(INPUT, messageOf(cause), { cause });
  }
}

function shardOf(parameter: string | null): number | undefined {
  if (parameter !== null && !/^\d{1,4}$/u.test(parameter)) {
    throw new MethodError(SHARD, "the parameter shard must be a number");
  }
  return parameter === null ? undefined : Number(parameter);
}
