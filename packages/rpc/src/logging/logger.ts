import { Console } from "node:console";
import { inspect } from "node:util";
import { ignore } from "@dt/codec/internal";

/** The part of a pino logger that this package uses. */
export interface Logger {
  debug(facts: object, message: string): void;
  info(facts: object, message: string): void;
  warn(facts: object, message: string): void;
  error(facts: object, message: string): void;
}

export const SILENT_LOGGER: Logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };

function print(facts: object, message: string): void {
  // Unlike the stream itself, a console does not end the process if the pipe is closed.
  new Console(process.stderr).error("dt: %s %s", message, inspect(facts, { depth: 4 }));
}

/** Writes warnings and errors to standard error, so that a failure is never silent. */
export const DEFAULT_LOGGER: Logger = { debug: ignore, info: ignore, warn: print, error: print };

/** Resolves the option `logger`. Null selects silence. */
export function loggerOf<Given extends Logger>(given: Given | null | undefined): Given | Logger {
  return given === undefined ? DEFAULT_LOGGER : (given ?? SILENT_LOGGER);
}
