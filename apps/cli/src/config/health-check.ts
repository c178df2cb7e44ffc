import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { errorCodeOf } from "@dt/codec/internal";
import { formatTime } from "../amount.ts";
import { send } from "../running-command.ts";
import type { Terminal } from "../terminal.ts";

/** A running command is unhealthy after this many failed checks in a row. */
const FAILURES = 3;

export interface HealthOptions {
  readonly healthUrl?: string;
  readonly healthCmd?: string;
  readonly healthInterval: number;
  readonly healthTimeout: number;
  readonly healthStart: number;
}

/** Checks the command of `dt config exec`. Each wait resolves with why it is unhealthy, or with null once `signal` is aborted. */
export class HealthCheck {
  readonly #options: HealthOptions;
  readonly #terminal: Terminal;

  constructor(options: HealthOptions, terminal: Terminal) {
    this.#options = options;
    this.#terminal = terminal;
  }

  /** Also resolves with null at the first check that passes. */
  async untilHealthy(variables: NodeJS.ProcessEnv, signal: AbortSignal): Promise<string | null> {
    const { healthStart } = this.#options;
    const endMs = performance.now() + healthStart;
    while (await this.#isDue(signal)) {
      const problem = await this.#check(variables, signal);
      if (problem === null || signal.aborted) {
        break;
      }
      if (performance.now() >= endMs) {
        return `the health check did not pass within ${formatTime(healthStart)}: ${problem}`;
      }
    }
    return null;
  }

  async untilUnhealthy(variables: NodeJS.ProcessEnv, signal: AbortSignal): Promise<string | null> {
    for (let failures = 0; await this.#isDue(signal);) {
      const problem = await this.#check(variables, signal);
      failures = problem === null ? 0 : failures + 1;
      if (failures === FAILURES && !signal.aborted) {
        return `the health check failed ${FAILURES} times in a row: ${problem}`;
      }
    }
    return null;
  }

  #isDue(signal: AbortSignal): Promise<boolean> {
    return pause(this.#options.healthInterval, true, { signal }).catch(() => false);
  }

  /** Every reader of the namespace sees the result, so it quotes neither the URL nor any output. */
  async #check(variables: NodeJS.ProcessEnv, stopping: AbortSignal): Promise<string | null> {
    const { healthUrl, healthCmd = "", healthTimeout } = this.#options;
    const late = AbortSignal.timeout(healthTimeout);
    const signal = AbortSignal.any([stopping, late]);
    try {
      return healthUrl === undefined
        ? await runCheck(healthCmd, { ...process.env, ...this.#terminal.env, ...variables }, signal)
        : await requestCheck(healthUrl, signal);
    } catch (error) {
      const cause = (error as Error).cause ?? error;
      return late.aborted
        ? `no result within ${formatTime(healthTimeout)}`
        : (errorCodeOf(cause) ?? "the request failed");
    }
  }
}

async function requestCheck(url: string, signal: AbortSignal): Promise<string | null> {
  const { status, body } = await fetch(url, { redirect: "manual", signal });
  await body?.cancel();
  return status < 400 ? null : `HTTP ${status}`;
}

async function runCheck(
  line: string,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<string | null> {
  const child = spawn(line, { shell: true, stdio: "ignore", env, detached: true });
  try {
    const [code, killedBy] = (await once(child, "exit", { signal })) as [number | null, string];
    return code === 0 ? null : `exit code ${code ?? killedBy}`;
  } finally {
    if (child.pid !== undefined && signal.aborted) {
      send(-child.pid, "SIGKILL");
    }
  }
}
