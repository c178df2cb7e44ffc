import { constants, fstatSync, openSync, writeSync } from "node:fs";
import { pino, stdSerializers, stdTimeFunctions, type Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";

const STDOUT = 1;

/**
 * Lines for the standard output that never hold up the process: what a pipe or terminal does not take at once, because
 * its reader stands still, is dropped and counted. Where the output can be written, each line is written before the
 * call returns, so that the last ones before an exit are there.
 */
class LogOutput {
  readonly #fd: number;
  readonly #onDropped: (lines: number) => void;
  #dropped = 0;
  /** Of a line that was begun; the next one follows it. */
  #rest: Buffer | null = null;

  /** `onDropped` is told how many lines are missing, when lines can be written again. */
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

  /** False when nothing of it was written. */
  #put(bytes: Buffer): boolean {
    try {
      const written = writeSync(this.#fd, bytes);
      this.#rest = written < bytes.length ? bytes.subarray(written) : null;
      return true;
    } catch {
      // EAGAIN, a full disk, a reader that is gone: no reason to stop a server.
      return false;
    }
  }
}

/** Opened again, the other programs that write to the same pipe or terminal keep theirs as it is. */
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

/** The logger that all others descend from: one JSON object per line on the standard output, none per message. */
export function createRootLogger({ clusterId, nodeId, logLevel }: ServerConfig): Logger {
  const logger = pino(
    {
      level: logLevel,
      // A node that has to find its id adds it then.
      base: { cluster: clusterId, ...(nodeId === 0 ? {} : { node: nodeId }), pid: process.pid },
      timestamp: stdTimeFunctions.isoTime,
      serializers: { error: stdSerializers.errWithCause, err: stdSerializers.errWithCause },
    },
    new LogOutput((lines) =>
      logger.warn({ lines }, "lines of this log are missing, nobody read it"),
    ),
  );
  return logger;
}
