import { readFileSync } from "node:fs";
import { dirname, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { HttpError } from "../http-error.ts";
import type { HttpResponse } from "../response.ts";
import type { Route } from "../route.ts";

const FILES = ["index.html", "console.js", "console.css"] as const;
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
const HEADERS = { "Content-Security-Policy": POLICY, "Referrer-Policy": "no-referrer" };

/** Returns the path of the page. Throws if `@dt/console` is not installed. Only nodes with the console need it. */
export function findConsole(): string {
  return fileURLToPath(import.meta.resolve("@dt/console/page"));
}

/** Reads the files of `@dt/console`, by their path. The page takes the name of the cluster from its title. */
export function readConsole(
  name: string,
  isJobsOnly: boolean = false,
): ReadonlyMap<string, HttpResponse & { readonly body: string | Uint8Array }> {
  const directory = dirname(findConsole());
  const title = name.replaceAll(/[&<$]/gu, (sign) => `&#${sign.charCodeAt(0)};`);
  const adapt = (page: string): string =>
    page
      .replace("<title>dt", `<title>${title}`)
      .replace('id="console"', isJobsOnly ? "$& data-jobs" : "$&");
  return new Map(
    FILES.map((path) => {
      const file = readFileSync(join(directory, path));
      const body = path === "index.html" ? adapt(file.toString()) : file;
      return [
        path,
        { status: 200, body, contentType: TYPES[extname(path)] ?? "", headers: HEADERS },
      ];
    }),
  );
}

/** Serves the files of the console, which are read once. */
export function consoleFiles(clusterId: string): Route {
  const responses = readConsole(clusterId);
  return {
    GET: ({ request, rest }) => {
      if (rest === "" && !(request.url ?? "").split("?")[0]?.endsWith("/")) {
        return toConsole();
      }
      const response = responses.get(rest === "" ? "index.html" : rest);
      if (response === undefined) {
        throw new HttpError("DT_HTTP_PATH", "the console has no such file");
      }
      return response;
    },
  };
}

export function toConsole(): HttpResponse {
  return { status: 302, body: "", headers: { Location: "/console/" } };
}
