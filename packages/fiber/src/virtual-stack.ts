/** Matches the internal frames between two of a fiber's own calls. */
const RESUMPTION =
  /^\s+at (.*\.)?(next|throw|return) \(<anonymous>\)$|^\s+at (Parking\.|#throwOutcome)/;

/** Matches the frame that resumes a fiber. The frames below it belong to the event loop. */
const RESUME_FRAME = /^\s+at Fiber\.run\b/;

/**
 * The frames of an error thrown inside a fiber, innermost first, up to where the dispatcher
 * resumed the fiber. Empty when the error has no stack.
 */
export function fiberFrames(error: unknown): string {
  // An error of another context, such as one of Node's built-in modules in Jest, is no `instanceof Error`.
  const isForeign = Object.prototype.toString.call(error) === "[object Error]";
  const stack = isForeign || error instanceof Error ? (error as Error).stack : undefined;
  if (stack === undefined) {
    return "";
  }
  const frames: string[] = [];
  for (const line of stack.split("\n")) {
    if (RESUME_FRAME.test(line)) {
      break;
    }
    if (/^\s+at /.test(line) && !RESUMPTION.test(line)) {
      frames.push(line);
    }
  }
  return frames.join("\n");
}

/** The stack trace limit for traces captured by this package. Node's default is 10. */
const FRAME_LIMIT = 50;

/** The frames of the running fiber. */
export function currentFrames(): string {
  const limitBefore = Error.stackTraceLimit;
  Error.stackTraceLimit = FRAME_LIMIT;
  const holder = new Error("stack");
  Error.captureStackTrace(holder, currentFrames);
  Error.stackTraceLimit = limitBefore;
  return fiberFrames(holder);
}
