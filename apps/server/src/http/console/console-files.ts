import { readdirSync, readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { dirname, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { HttpError } from "../http-error.ts";
import type { HttpResponse } from "../response.ts";
import type { Query, Route } from "../route.ts";

const TYPES: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
};
/** Allows only resources and requests of this origin, and forbids framing. */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");
const HEADERS = {
  "Content-Security-Policy": POLICY,
  "Referrer-Policy": "no-referrer",
  Vary: "Accept-Encoding",
};
const ACCEPTS_GZIP = /\bgzip\b(?!\s*;\s*q=0(?![.\d]*[1-9]))/u;

/** Returns a file of the console, or undefined if there is none at the path. */
type FileOf = (path: string, request: IncomingMessage) => HttpResponse | undefined;

/** Returns the path of the page. Throws if `@dt/console` is not installed. Only nodes with the console need it. */
export function findConsole(): string {
  return fileURLToPath(import.meta.resolve("@dt/console/page"));
}

/** Reads the files of `@dt/console`. The page takes the name of the cluster from its title. */
export function readConsole(name: string, isJobsOnly: boolean = false): FileOf {
  const directory = dirname(findConsole());
  const title = name.replaceAll(/[&<$]/gu, (sign) => `&#${sign.charCodeAt(0)};`);
  const adapt = (page: string): string =>
    page
      .replace("<title>dt", `<title>${title}`)
      .replace('id="console"', isJobsOnly ? "$& data-jobs" : "$&");
  const files = new Map<string, { readonly body: string | Buffer; packed?: Buffer }>();
  for (const path of readdirSync(directory).filter((each) => extname(each) in TYPES)) {
    const file = readFileSync(join(directory, path));
    files.set(path, { body: path === "index.html" ? adapt(file.toString()) : file });
  }
  return (path, request) => {
    const file = files.get(path);
    if (file === undefined) {
      return undefined;
    }
    const isPacked = ACCEPTS_GZIP.test(request.headers["accept-encoding"] ?? "");
    return {
      status: 200,
      body: isPacked ? (file.packed ??= gzipSync(file.body)) : file.body,
      contentType: TYPES[extname(path)] ?? "",
      headers: isPacked ? { ...HEADERS, "Content-Encoding": "gzip" } : HEADERS,
    };
  };
}

/** Serves the files of the console, which are read once. */
export function consoleFiles(clusterId: string): Route {
  const fileOf = readConsole(clusterId);
  return {
    GET: (query) => {
      const { request, rest } = query;
      if (rest === "" && !(request.url ?? "").split("?")[0]?.endsWith("/")) {
        return toConsole(query);
      }
      const response = fileOf(rest === "" ? "index.html" : rest, request);
      if (response === undefined) {
        throw new HttpError("DT_HTTP_PATH", "the console has no such file");
      }
      return response;
    },
  };
}

/** Redirects `/` and `/console`. A browser gets a relative address, which keeps the path prefix of a proxy. */
export function toConsole({ request }: Query): HttpResponse {
  const isBrowser = request.headers.accept?.includes("text/html") === true;
  return { status: 302, body: "", headers: { Location: isBrowser ? "console/" : "/console/" } };
}
