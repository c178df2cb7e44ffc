/** Exit codes of the server process. They are part of its interface and never change. */
export const ExitCode = {
  ok: 0,
  unexpected: 1,
  config: 2,
  dataDirectory: 3,
  group: 4,
  listen: 5,
  stopTimeout: 6,
} as const;

/** One of the values of `ExitCode`. */
export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

const MEANINGS: Readonly<Record<number, string>> = {
  [ExitCode.ok]: "stopped cleanly",
  [ExitCode.unexpected]: "unexpected error",
  [ExitCode.config]: "invalid arguments or configuration",
  [ExitCode.dataDirectory]: "the data directory cannot be used",
  [ExitCode.group]: "a group failed",
  [ExitCode.listen]: "cannot listen on the address",
  [ExitCode.stopTimeout]: "shutdown timed out",
};

/** Describes an exit code of the server. */
export function describeExitCode(code: number): string {
  return MEANINGS[code] ?? "unknown exit code";
}
