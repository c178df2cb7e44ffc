import type { ReleaseState } from "@dt/kv";
import { isSecret, ownSecrets, secretsOf } from "@dt/kv/internal";
import type { CliContext } from "../cli-context.ts";
import { warn, type Terminal } from "../terminal.ts";
import { listNames } from "./publish/preview-text.ts";
import { isWithin } from "./release-text.ts";

/**
 * Returns the keys whose values a command must not print. A program that reads the output relies on its values, so it loses
 * only the keys that the namespace marks under that exact name. A warning names the other secrets that it gets, and the audit
 * trail records a reveal.
 */
export function hiddenKeys(
  context: CliContext,
  keys: readonly string[],
  states: readonly ReleaseState[],
  isForProgram: boolean,
): Set<string> {
  const { stdout, stderr } = context.terminal;
  warnOfDeniedMarks(context.terminal, states);
  const secrets = states.flatMap(secretsOf);
  const found = keys.filter((key) => isSecret(key, secrets));
  if (!isForProgram || stdout.isTTY === true) {
    return new Set(found);
  }
  const marked = states.flatMap(({ policy }) => ownSecrets(policy));
  const hidden = new Set(found.filter((key) => marked.some((each) => isWithin(key, each))));
  const others = found.filter((key) => !hidden.has(key));
  if (others.length > 0) {
    context.hasRevealed = true;
    warn(
      stderr,
      `dt: warning: these secrets are not masked for a program: ${listNames(others)}; pass --reveal, or mark them in this namespace\n`,
    );
  }
  return hidden;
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
