import { pino, stdSerializers, stdTimeFunctions, type Logger } from "pino";
import type { ServerConfig } from "./config/server-config.ts";
import { LogOutput } from "./log-output.ts";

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
