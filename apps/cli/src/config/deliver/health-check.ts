import { spawn } from "node:child_process";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { get as getSecure } from "node:https";
import { finished } from "node:stream/promises";
import { setTimeout as pause } from "node:timers/promises";
import { within } from "@dt/cluster/internal";
import { errorCodeOf, ignore } from "@dt/codec/internal";
import type { Wave } from "@dt/kv/internal";
import { formatTime } from "../../amount.ts";
import { send } from "../../running-command.ts";
import type { Terminal } from "../../terminal.ts";

/** A running command is unhealthy after this many failed checks in a row. */
const FAILURES = 3;
/** How long a check reads the body, so that the server does not write to a closed connection. */
const BODY_MS = 100;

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
  /** The current wave, and the end of its healthy time for this instance. */
  #wave = { id: "", endMs: 0 };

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

  /** Reports the results to the wave. One check starts when the healthy time ends, even if the interval is longer. */
  async untilUnhealthy(
    variables: NodeJS.ProcessEnv,
    wave: Wave,
    signal: AbortSignal,
  ): Promise<string | null> {
    if (wave.id !== this.#wave.id) {
      this.#wave = { id: wave.id, endMs: performance.now() + wave.healthyMs };
    }
    const { endMs } = this.#wave;
    for (let failures = 0, isOver = false; await this.#isDue(signal, isOver ? Infinity : endMs);) {
      isOver = performance.now() >= endMs;
      const problem = await this.#check(variables, signal);
      if (signal.aborted) {
        break;
      }
      const passing = isOver ? undefined : "waiting";
      wave.reportHealth(problem === null ? passing : "failing");
      failures = problem === null ? 0 : failures + 1;
      if (failures === FAILURES) {
        return `the health check failed ${FAILURES} times in a row: ${problem}`;
      }
    }
    return null;
  }

  #isDue(signal: AbortSignal, latestMs: number = Infinity): Promise<boolean> {
    const leftMs = Math.max(0, Math.ceil(latestMs - performance.now()));
    return pause(Math.min(this.#options.healthInterval, leftMs), true, { signal }).catch(
      () => false,
    );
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
      return late.aborted
        ? `no result within ${formatTime(healthTimeout)}`
        : errorCodeOf(error) || "the request failed";
    }
  }
}

/** Each check has its own connection and closes it, because an idle one blocks a single-threaded server. */
async function requestCheck(text: string, signal: AbortSignal): Promise<string | null> {
  const url = new URL(text);
  const request = (url.protocol === "https:" ? getSecure : get)(url, { agent: false, signal });
  try {
    const [response] = (await once(request.on("error", ignore), "response", { signal })) as [
      IncomingMessage,
    ];
    await within(finished(response.resume()).catch(ignore), BODY_MS, undefined);
    const { statusCode = 0 } = response;
    return statusCode < 400 ? null : `HTTP ${statusCode}`;
  } finally {
    request.destroy();
  }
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
