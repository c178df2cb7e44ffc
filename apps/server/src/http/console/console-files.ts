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

/** Serves the files of `@dt/console`, which are read once. The page takes the name of the cluster from its title. */
export function consoleFiles(clusterId: string): Route {
  const page = findConsole();
  const title = clusterId.replaceAll(/[&<$]/gu, (sign) => `&#${sign.charCodeAt(0)};`);
  const responses = new Map<string, HttpResponse>();
  for (const name of FILES) {
    const file = readFileSync(join(dirname(page), name));
    const body =
      name === "index.html" ? file.toString().replace("<title>dt", `<title>${title}`) : file;
    const contentType = TYPES[extname(name)] ?? "";
    responses.set(name, { status: 200, body, contentType, headers: HEADERS });
  }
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
