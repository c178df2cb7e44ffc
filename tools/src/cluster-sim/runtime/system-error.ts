export function systemError(code: string, subject: string): Error {
  // Node's own have no useful stack either, and capturing one is slow.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = Object.assign(new Error(`${code}: ${subject}`), { code });
  Error.stackTraceLimit = stackTraceLimit;
  return error;
}
