import { constants, fstatSync, openSync, writeSync } from "node:fs";
import { pino, stdSerializers, stdTimeFunctions, type Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";

const STDOUT = 1;

/**
 * Writes lines to stdout without ever blocking the process. Lines that a stalled pipe or terminal does not accept
 * are dropped and counted. Writes are synchronous, so the last lines before an exit are not lost.
 */
class LogOutput {
  readonly #fd: number;
  readonly #onDropped: (lines: number) => void;
  #dropped = 0;
  /** The rest of a partially written line, which must precede the next line. */
  #rest: Buffer | null = null;

  /** `onDropped` receives the number of dropped lines once writing works again. */
  constructor(onDropped: (lines: number) => void, fd: number = openStdout()) {
    this.#fd = fd;
    this.#onDropped = onDropped;
  }

  write(line: string): void {
    if (!this.#finishLine() || !this.#put(Buffer.from(line))) {
      this.#dropped++;
      return;
    }
    const dropped = this.#dropped;
    if (dropped > 0) {
      this.#dropped = 0;
      this.#onDropped(dropped);
    }
  }

  #finishLine(): boolean {
    return this.#rest === null || (this.#put(this.#rest) && this.#rest === null);
  }

  /** Returns false if nothing was written. */
  #put(bytes: Buffer): boolean {
    try {
      const written = writeSync(this.#fd, bytes);
      this.#rest = written < bytes.length ? bytes.subarray(written) : null;
      return true;
    } catch {
      // EAGAIN, a full disk or a closed pipe must not stop the server.
      return false;
    }
  }
}

/** Reopens stdout, so that non-blocking mode does not affect other writers to the same pipe or terminal. */
function openStdout(): number {
  if (fstatSync(STDOUT).isFile()) {
    return STDOUT;
  }
  try {
    const flags = constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY;
    return openSync(`/proc/self/fd/${STDOUT}`, flags);
  } catch {
    // A socket, or a system without /proc: Node makes pipes and sockets non-blocking when it opens its stream.
    process.stdout.on("error", () => undefined);
    return STDOUT;
  }
}

/** Creates the root logger, which writes one JSON object per line to stdout. Nothing is logged per message. */
export function createRootLogger({ clusterId, nodeId, logLevel }: ServerConfig): Logger {
  const logger = pino(
    {
      level: logLevel,
      // A node with an automatic id adds it later.
      base: { cluster: clusterId, ...(nodeId === 0 ? {} : { node: nodeId }), pid: process.pid },
      timestamp: stdTimeFunctions.isoTime,
      serializers: { error: stdSerializers.errWithCause, err: stdSerializers.errWithCause },
    },
    new LogOutput((lines) =>
      logger.warn({ lines }, "log lines were dropped because the output was not being read"),
    ),
  );
  return logger;
}
