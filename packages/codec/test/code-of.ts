import { CodecError, type CodecFault } from "../src/errors.ts";

/** Returns the code of the CodecError that `action` throws, or null if it returns. Rethrows other errors. */
export function codeOf(action: () => unknown): CodecFault["code"] | null {
  try {
    action();
  } catch (error) {
    if (error instanceof CodecError) {
      return error.code;
    }
    throw error;
  }
  return null;
}
