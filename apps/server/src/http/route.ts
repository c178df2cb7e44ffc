import type { IncomingMessage } from "node:http";
import type { HttpResponse } from "./response.ts";

export interface Query {
  readonly request: IncomingMessage;
  /** What follows the path of the route, as it came. */
  readonly rest: string;
  readonly parameters: URLSearchParams;
  /** Aborted when the client has gone. */
  readonly signal: AbortSignal;
}

/** What it throws is the answer, too: see `HttpError`. */
export type Handle = (query: Query) => HttpResponse | Promise<HttpResponse>;

export type Method = "GET" | "PUT" | "POST" | "DELETE";

/** What is done at one path, by method. HEAD is answered as GET. */
export type Route = Readonly<Partial<Record<Method, Handle>>>;

/** Routes by path. One that ends with a slash, the root apart, is for everything that begins with it. */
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

  find(path: string): { readonly route: Route; readonly rest: string } | null {
    const route = this.#routes.get(path);
    if (route !== undefined) {
      return { route, rest: "" };
    }
    const open = this.#open.find((start) => path.startsWith(start) || `${path}/` === start);
    const found = open === undefined ? undefined : this.#routes.get(open);
    return open === undefined || found === undefined
      ? null
      : { route: found, rest: path.slice(open.length) };
  }
}
