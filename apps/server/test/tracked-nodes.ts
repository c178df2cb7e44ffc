// The nodes and child processes of a test file, for failure-report.kit.ts.
import type { ChildProcess } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import type { Server } from "node:net";
import { dirname, join } from "node:path";
import type { Readable } from "node:stream";
import type { Endpoint, StatusReply } from "@dt/raft";

const LOG_LINES = 40;
const LINE_CHARACTERS = 600;
const KEPT_CHARACTERS = 1 << 16;
const MAX_GROUPS = 20;
/** Processes that have exited beyond this many are omitted, oldest first. */
const MAX_ENDED = 8;
const STATUS_MS = 3000;

/** A node, or another child process. */
export interface TrackedNode {
  name(): string;
  isRunning(): boolean;
  /** Provides the address and the credentials for the node's status. */
  configFile(): string | undefined;
  log(): string;
}

/** Keeps the end of a log. */
export class LogTail {
  text = "";

  write(text: string): void {
    this.text += text;
    if (this.text.length > 2 * KEPT_CHARACTERS) {
      this.text = this.text.slice(-KEPT_CHARACTERS);
    }
  }
}

let nodes: TrackedNode[] = [];
/** The servers in this process. Some of them are raft nodes. */
let servers: Server[] = [];

export function trackNode(node: TrackedNode): void {
  nodes.push(node);
}

export function trackServer(server: Server): void {
  servers.push(server);
}

/** `child` has not been spawned yet. */
export function trackProcess(child: ChildProcess): void {
  const output = new LogTail();
  const configFile = (): string | undefined =>
    child.spawnargs.find((_, at, all) => all[at - 1] === "--config");
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
  process.nextTick(() => [child.stdout, child.stderr].forEach((pipe) => pipe && tap(pipe, output)));
  trackNode({
    name: () => {
      const state = isRunning() ? "running" : `exited with ${child.exitCode ?? child.signalCode}`;
      const command = child.spawnargs.slice(1).join(" ").replaceAll("\n", " ").slice(-200);
      return `process ${child.pid}, ${state}: ${command}`;
    },
    isRunning,
    configFile,
    log: () => {
      // The nodes of a local cluster write to a file instead of a pipe.
      const file = join(dirname(configFile() ?? "/"), "server.log");
      return child.stdout === null && existsSync(file) ? readFileSync(file, "utf8") : output.text;
    },
  });
}

/** A `data` listener would start the flow, and so take output from the test. */
function tap(pipe: Readable, output: LogTail): void {
  const push = pipe.push.bind(pipe);
  pipe.push = (chunk: Buffer | null, encoding) => {
    output.write(chunk?.subarray(-KEPT_CHARACTERS).toString() ?? "");
    return push(chunk, encoding);
  };
}

export function forgetEnded(): void {
  nodes = nodes.filter((node) => node.isRunning());
  servers = servers.filter(({ listening }) => listening);
}

/** Returns the raft status and the end of the log of every node. */
export async function describeNodes(): Promise<string> {
  // A restarted node continues the log of its predecessor.
  const latest = new Map(nodes.map((node) => [node.configFile() ?? node, node]));
  const ended = [...latest.values()].filter((node) => !node.isRunning()).slice(-MAX_ENDED);
  const shown = [...ended, ...nodes.filter((node) => node.isRunning())];
  const parts = await Promise.all([...shown.map(describeNode), ...servers.map(describeServer)]);
  return parts.flat().join("\n");
}

async function describeNode(node: TrackedNode): Promise<string[]> {
  const file = node.isRunning() ? node.configFile() : undefined;
  const status =
    file === undefined ? [] : await statusByConfig(file).catch((error) => [`no status: ${error}`]);
  const log = node.log().trimEnd().split("\n").slice(-LOG_LINES);
  return [`-- ${node.name()}`, ...status, ...log.map((line) => line.slice(0, LINE_CHARACTERS))];
}

async function describeServer(server: Server): Promise<string[]> {
  const address = server.address();
  if (address === null || typeof address === "string") {
    return [];
  }
  const { port } = address;
  return statusOf({ host: address.address, port }).then(
    (status) => [`-- port ${port} in this process`, ...status],
    // It speaks another protocol, or needs credentials.
    () => [],
  );
}

async function statusByConfig(file: string): Promise<string[]> {
  const { loadConfig } = await import("../src/config/load-config.ts");
  const { Security } = await import("../src/security/security.ts");
  const { advertise, security } = loadConfig({ file });
  return statusOf(advertise, new Security(security).clientOptions);
}

async function statusOf(endpoint: Endpoint, credentials: object = {}): Promise<string[]> {
  const { RaftClient } = await import("@dt/raft");
  const rpc = { ...credentials, connectTimeoutMs: STATUS_MS, handshakeTimeoutMs: STATUS_MS };
  await using client = new RaftClient({ endpoints: [endpoint], rpc });
  return formatStatus(await client.status(endpoint, STATUS_MS));
}

/** Omits the fields that are zero or empty. */
function formatStatus({ groups, ...node }: StatusReply): string[] {
  const isEmpty = (value: unknown): boolean =>
    !value || (Array.isArray(value) && value.length === 0);
  return [node, ...groups.slice(0, MAX_GROUPS)].map(
    (part) =>
      `status ${JSON.stringify(part, (_, value: unknown) => (isEmpty(value) ? undefined : value))}`,
  );
}
