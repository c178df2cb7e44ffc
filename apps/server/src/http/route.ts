import type { IncomingMessage } from "node:http";
import type { RequestMemory } from "./request-memory.ts";
import type { HttpResponse } from "./response.ts";

export interface Query {
  readonly request: IncomingMessage;
  /** The undecoded remainder of the path after the route's prefix. */
  readonly rest: string;
  readonly parameters: URLSearchParams;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
  readonly memory: RequestMemory;
  /** Logs an unexpected error of this request. */
  readonly report: (error: unknown) => void;
}

/** A thrown error also becomes a response: see `HttpError`. */
export type Handle = (query: Query) => HttpResponse | Promise<HttpResponse>;

type Method = "GET" | "PUT" | "POST" | "DELETE";

/** The handlers of one path, by method. HEAD uses the GET handler. */
export type Route = Readonly<Partial<Record<Method, Handle>>>;

/** Routes by path. A path that ends with a slash matches as a prefix, except for the root. */
export class Routes {
  readonly #routes: ReadonlyMap<string, Route>;
  readonly #open: readonly string[];

  constructor(routes: ReadonlyMap<string, Route>) {
    this.#routes = routes;
    this.#open = this.paths.filter((path) => path !== "/" && path.endsWith("/"));
  }

  get paths(): string[] {
    return [...this.#routes.keys()];
  }

  /** Returns the path in the table that serves a URL, or `other`. */
  nameOf(url: string): string {
    const [path = ""] = url.split("?", 1);
    return this.#routes.has(path) ? path : (this.#prefixOf(path) ?? "other");
  }

  #prefixOf(path: string): string | undefined {
    return this.#open.find((start) => path.startsWith(start) || `${path}/` === start);
  }

  find(path: string): { readonly route: Route; readonly rest: string } | null {
    const route = this.#routes.get(path);
    if (route !== undefined) {
      return { route, rest: "" };
    }
    const open = this.#prefixOf(path);
    const found = open === undefined ? undefined : this.#routes.get(open);
    return open === undefined || found === undefined
      ? null
      : { route: found, rest: path.slice(open.length) };
  }
}
