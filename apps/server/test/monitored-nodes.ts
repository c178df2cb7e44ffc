import { writeFileSync } from "node:fs";
import { request as requestPlain, type IncomingHttpHeaders } from "node:http";
import { request as requestTls } from "node:https";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import pino, { type Logger } from "pino";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { onTestFinished } from "vitest";
import { stringify } from "yaml";
import { loadConfig } from "../src/config/load-config.ts";
import { startServer, type RunningServer } from "../src/start-server.ts";
import { QUICK } from "./e2e/scratch.ts";
import { LogTail, trackNode } from "./tracked-nodes.ts";

export interface MonitoredNode {
  readonly server: RunningServer;
  readonly port: number;
  readonly httpPort: number;
}

interface Sections {
  readonly http?: object;
  /** The sections that differ between nodes. */
  readonly endpointsOf?: (nodeId: number) => object;
  readonly [section: string]: unknown;
}

/** Registers a cleanup. Cleanups run in reverse order. */
export type AtEnd = (end: () => void | Promise<void>) => void;

/** Starts the first `started` of a cluster's `count` nodes in this process, each with its own HTTP port. */
export async function startNodes(
  count: number,
  started: number = count,
  { http, endpointsOf, ...sections }: Sections = {},
  directory: string = scratchDirectory(),
  atEnd: AtEnd = onTestFinished,
  logger?: Logger,
): Promise<MonitoredNode[]> {
  const ports = await freePorts(2 * count);
  const members = ports
    .slice(0, count)
    .map((port, index) => ({ id: index + 1, host: "127.0.0.1", port }));
  const nodes: MonitoredNode[] = [];
  for (const { id, port } of members.slice(0, started)) {
    const httpPort = ports[count + id - 1] ?? 0;
    const file = join(directory, `node-${id}.yaml`);
    const config = {
      cluster: { id: "monitored", members },
      node: { id },
      dataDir: `data-${id}`,
      http: { listen: { port: httpPort }, ...http },
      ...QUICK,
      ...sections,
      ...endpointsOf?.(id),
    };
    writeFileSync(file, stringify(config));
    const log = new LogTail();
    let isRunning = true;
    trackNode({
      name: () => `node ${id} in this process`,
      isRunning: () => isRunning,
      configFile: () => file,
      log: () => log.text,
    });
    const server = await startServer(loadConfig({ file }), logger ?? pino({}, log), () => {});
    atEnd(() => {
      isRunning = false;
      return server.close();
    });
    nodes.push({ server, port, httpPort });
  }
  return nodes;
}

export interface Asked {
  readonly status: number;
  readonly type: string;
  readonly body: string;
  readonly headers: IncomingHttpHeaders;
}

export interface Asking {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  /** The trusted certificate authority. Without it, the request does not use TLS. */
  readonly ca?: string;
}

/** Sends one request on a new connection. */
export function ask(port: number, path: string, asking: Asking = {}): Promise<Asked> {
  const { method = "GET", headers = {}, ca, body: sent } = asking;
  const where = { host: "127.0.0.1", port, path, method, headers, agent: false };
  return new Promise((resolve, reject) => {
    const request = ca === undefined ? requestPlain(where) : requestTls({ ...where, ca });
    request.once("error", reject);
    request.once("response", (response) => {
      let body = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => (body += chunk));
      response.once("end", () => {
        const { statusCode = 0, headers: given } = response;
        resolve({ status: statusCode, type: given["content-type"] ?? "", body, headers: given });
      });
    });
    request.end(sent);
  });
}
