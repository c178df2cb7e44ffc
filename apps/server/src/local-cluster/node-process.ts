import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { ServerError, type NodeExit } from "@dt/cluster";
import { NODE_VARIABLES } from "../config/overrides.ts";
import { isServingMessage, LAUNCHED_VARIABLE } from "../process/launcher.ts";
import { SERVER_ENVIRONMENT, serverNodeFlags } from "../process/node-flags.ts";

export const SERVER_PROGRAM: string = fileURLToPath(new URL("../main.js", import.meta.url));
const OUTPUT_TAIL_CHARACTERS = 2000;
const COMMAND_NOT_RUN = 127;

export interface NodeProcessOptions {
  readonly nodeId: number;
  readonly configFile: string;
  /** The process's output is appended to this file. */
  readonly logFile: string;
  /** The script to run, which must call `runServer`. Default: this package's server. */
  readonly program?: string | undefined;
  /** Node flags, such as `--cpu-prof`. They follow those of `serverNodeFlags`. */
  readonly nodeFlags?: readonly string[];
}

/**
 * A server child process. It stops automatically when its parent exits for any reason, and does not
 * receive the terminal's signals.
 */
export class NodeProcess {
  readonly pid: number;
  /** Resolves when the process exits. */
  readonly exited: Promise<NodeExit>;
  /** Resolves when the process listens. Rejects with DT_SERVER_NODE_EXITED if it exits first. */
  readonly listening: Promise<void>;
  readonly #child: ChildProcess;
  readonly #options: NodeProcessOptions;

  constructor(options: NodeProcessOptions) {
    const { configFile, logFile, nodeFlags = [], program = SERVER_PROGRAM } = options;
    const log = openSync(logFile, "a");
    try {
      const flags = [...serverNodeFlags(), ...nodeFlags];
      this.#child = spawn(process.execPath, [...flags, program, "--config", configFile], {
        stdio: ["ignore", log, log, "ipc"],
        env: environmentOf(process.env),
        detached: true,
      });
    } finally {
      closeSync(log);
    }
    this.pid = this.#child.pid ?? 0;
    this.exited = exitOf(this.#child);
    this.#options = options;
    this.listening = Promise.race([servingMessage(this.#child), this.untilExited()]);
    // Awaiting it is optional, so avoid an unhandled rejection.
    this.listening.catch(() => undefined);
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Rejects with DT_SERVER_NODE_EXITED when the process exits. */
  async untilExited(): Promise<never> {
    const { nodeId, logFile } = this.#options;
    const exit = await this.exited;
    const lastWords = readFileSync(logFile, "utf8").slice(-OUTPUT_TAIL_CHARACTERS).trimEnd();
    throw new ServerError({ code: "DT_SERVER_NODE_EXITED", nodeId, exit, logFile, lastWords });
  }

  /** Sends an IPC message. */
  send(message: object): void {
    this.#child.send(message);
  }

  /** Suspends the process without closing its connections. */
  pause(): void {
    this.#child.kill("SIGSTOP");
  }

  resume(): void {
    this.#child.kill("SIGCONT");
  }

  /** Sends a signal, and resolves when the process exits. */
  kill(signal: NodeJS.Signals): Promise<NodeExit> {
    this.#child.kill(signal);
    // A suspended process would not handle the signal.
    this.resume();
    return this.exited;
  }

  /** Stops the process gracefully, and kills it after `timeoutMs`. */
  async stop(timeoutMs: number): Promise<NodeExit> {
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), timeoutMs);
    const exit = await this.kill("SIGTERM");
    clearTimeout(timer);
    return exit;
  }
}

/**
 * Inherits the environment, except for the variables that identify a node. Each node has its own configuration file.
 */
function environmentOf(own: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const env = { ...SERVER_ENVIRONMENT, ...own, [LAUNCHED_VARIABLE]: "1" };
  for (const name of NODE_VARIABLES) {
    Reflect.deleteProperty(env, name);
  }
  return env;
}

/** A failed spawn counts as an immediate exit. */
function exitOf(child: ChildProcess): Promise<NodeExit> {
  return new Promise((resolve) => {
    child.once("error", () => resolve({ code: COMMAND_NOT_RUN, signal: null }));
    child.once("exit", (code, signal) => resolve({ code, signal }));
  });
}

function servingMessage(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    child.on("message", (message) => {
      if (isServingMessage(message)) {
        resolve();
      }
    });
  });
}
