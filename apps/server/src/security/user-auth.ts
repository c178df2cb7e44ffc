import { createHash } from "node:crypto";
import { scramAuth, type ScramAuthOptions, type ScramSecret, type ServerMechanism } from "@dt/rpc";

/**
 * Creates the SCRAM mechanism for a users file. For an unknown user, all nodes with the same file
 * return the same salt, also after a restart, and the most common iteration count. Otherwise,
 * comparing two nodes would reveal which users exist.
 */
export function userAuth(users: ReadonlyMap<string, ScramSecret>): ServerMechanism {
  return scramAuth((name) => users.get(name) ?? null, users.size === 0 ? {} : decoysFor(users));
}

function decoysFor(users: ReadonlyMap<string, ScramSecret>): ScramAuthOptions {
  const hash = createHash("sha256");
  const counts = new Map<number, number>();
  for (const { iterations, salt, storedKey, serverKey } of users.values()) {
    hash.update(salt).update(storedKey).update(serverKey);
    counts.set(iterations, (counts.get(iterations) ?? 0) + 1);
  }
  const [[decoyIterations] = [0]] = [...counts].sort(([, a], [, b]) => b - a);
  return { decoyKey: hash.digest(), decoyIterations };
}
