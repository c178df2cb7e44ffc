import type { ReleaseState } from "@dt/kv";
import { isSecret, secretsOf } from "@dt/kv/internal";
import { warn, type Terminal } from "../terminal.ts";

/** Returns the keys whose values a command must not print without `--reveal`. */
export function hiddenKeys(
  terminal: Terminal,
  keys: readonly string[],
  states: readonly ReleaseState[],
): Set<string> {
  warnOfDeniedMarks(terminal, states);
  const secrets = states.flatMap(secretsOf);
  return new Set(keys.filter((key) => isSecret(key, secrets)));
}

/** Call it before printing values of these namespaces, unless the user has asked to reveal them. */
export function warnOfDeniedMarks({ stderr }: Terminal, states: readonly ReleaseState[]): void {
  if (states.some(({ isSharedDenied }) => isSharedDenied === true)) {
    warn(
      stderr,
      "dt: warning: this login lacks read permission on config/application, so any keys that only that namespace marks secret are not masked\n",
    );
  }
}
