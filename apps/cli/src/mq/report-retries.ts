import { nameCall } from "../failure.ts";
import { warn, type Terminal } from "../terminal.ts";

/** The `onError` of a command that runs until it is stopped. */
export function reportRetries(stderr: Terminal["stderr"]): (error: unknown) => void {
  return (error) => warn(stderr, `${nameCall(error).message}; retrying\n`);
}

/** The `onError` of a command that terminates: it fails instead of waiting for the cluster. */
export function failOnOutage(error: unknown): never {
  throw error;
}
