import type { ReleaseState } from "@dt/kv";
import { isSecret, secretsOf } from "@dt/kv/internal";
import { printable, warn, type Terminal } from "../terminal.ts";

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
  const denied = new Set(states.flatMap(({ deniedPolicies = [] }) => deniedPolicies));
  if (denied.size > 0) {
    warn(
      stderr,
      `dt: warning: keys that only a related namespace marks secret are not masked; upgrade the cluster, or grant this login read on ${printable([...denied].join(", "))}\n`,
    );
  }
}
