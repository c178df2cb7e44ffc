import type { IncomingMessage, ServerResponse } from "node:http";
import { is, OptionChecker } from "@dt/codec/internal";
import { MqError, type MqConnection } from "@dt/mq";
import { PLACEHOLDER_QUEUE } from "@dt/mq/internal";
import { failureOf } from "../../error-response.ts";
import { HostGuard } from "../../host-guard.ts";
import { HttpError } from "../../http-error.ts";
import { jsonResponse, type HttpResponse } from "../../response.ts";
import { readConsole } from "../console-files.ts";
import { DeadJobs } from "./dead-jobs.ts";
import { changeJobs, noneIfAbsent, showJobs, type JobAccess } from "./job-api.ts";

/** Options of `jobsPage`. */
export interface JobsPageOptions {
  /** Rejects all actions, and hides their buttons. Default false. */
  readonly readOnly?: boolean | undefined;
  /** The host names under which browsers reach the page. `localhost` and IP addresses are always allowed. Default: none. */
  readonly allowedHosts?: readonly string[] | undefined;
}

const DEFAULTS = { readOnly: false, allowedHosts: [] as readonly string[] };
const RULES = { readOnly: is.boolean, allowedHosts: is.arrayOf(is.string) };
const checker = new OptionChecker((problems) => new MqError({ code: "DT_MQ_OPTIONS", problems }));

/**
 * Returns a request listener for `node:http` or Express that serves the console's jobs page, under any path. It has no login: every
 * visitor has the permissions of `mq`, so put it behind the application's own. It rejects requests from other sites. Throws DT_MQ_OPTIONS.
 */
export function jobsPage(
  mq: MqConnection,
  options: JobsPageOptions = {},
): (request: IncomingMessage, response: ServerResponse) => void {
  const { readOnly, allowedHosts } = checker.resolve(options, DEFAULTS, RULES);
  const fileOf = readConsole("Jobs", true);
  const guard = new HostGuard(allowedHosts, () => false, "the allowedHosts option of jobsPage");
  const access = accessOf(mq, readOnly);
  const respond = async (request: IncomingMessage, isRead: boolean): Promise<HttpResponse> => {
    guard.check(request);
    // Express removes the mount path from `url`.
    const { originalUrl = request.url ?? "" } = request as { readonly originalUrl?: string };
    const [path = "", ...query] = originalUrl.split("?");
    const name = path.slice(path.lastIndexOf("/") + 1);
    const parameters = new URLSearchParams(query.join("?"));
    if (isRead) {
      return name === "jobs.json"
        ? jsonResponse(200, await showJobs(access, parameters))
        : (fileOf(name || "index.html", request) ?? {
            status: 302,
            body: "",
            headers: { Location: `./${name}/` },
          });
    }
    // Another site cannot set this header.
    if (
      request.method !== "POST" ||
      name !== "jobs.json" ||
      request.headers["dt-console"] === undefined
    ) {
      throw new HttpError("DT_HTTP_DENIED", "only the page itself may change jobs");
    }
    return jsonResponse(200, await changeJobs(access, parameters));
  };
  return (request, response) => {
    const isRead = request.method === "GET" || request.method === "HEAD";
    respond(request, isRead)
      .catch((error: unknown) => failureOf(error, isRead, warn))
      .then(({ status, body, contentType = "text/plain", headers }: HttpResponse) => {
        const common = {
          "Content-Type": contentType,
          "Cache-Control": "no-store",
          "X-Content-Type-Options": "nosniff",
        };
        response.writeHead(status, { ...common, ...headers }).end(body);
      })
      .catch(warn);
  };
}

function accessOf(mq: MqConnection, readOnly: boolean): JobAccess {
  return {
    mq,
    deadJobs: new DeadJobs(),
    may: (right) => right === "read" || !readOnly,
    check(right) {
      if (right !== "read" && readOnly) {
        throw new HttpError("DT_HTTP_DENIED", "the page is read-only");
      }
    },
    async workQueues(topics) {
      const describe = async (topic: string) =>
        (await mq.describeQueues(topic)).map((queue) => ({
          ...queue,
          topic,
          isPlaceholder: queue.queue === PLACEHOLDER_QUEUE,
        }));
      return (await Promise.all(topics.map((topic) => describe(topic).catch(noneIfAbsent)))).flat();
    },
  };
}

function warn(error: unknown): void {
  process.emitWarning(`the jobs page failed: ${String(error)}`, "MqWarning");
}
