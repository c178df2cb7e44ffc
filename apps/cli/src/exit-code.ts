/** Exit codes of `dt`. `dt server` uses the server's exit codes. */
export const CliExit = {
  ok: 0,
  failed: 1,
  usage: 2,
  notFound: 3,
  compareFailed: 4,
  unavailable: 5,
  outcomeUnknown: 6,
  interrupted: 130,
} as const;

export type CliExit = (typeof CliExit)[keyof typeof CliExit];
