import { setTimeout as sleep } from "node:timers/promises";
import type { RaftClient } from "@dt/raft";
import { nameCall } from "../failure.ts";

const CHECK_MS = 2000;
/** The second follows the first, because the client keeps trying. */
const CODES: readonly string[] = ["DT_RPC_UNAUTHENTICATED", "DT_RPC_LOGIN_LIMIT"];

/**
 * Resolves with the error once no node has accepted the client's login for `limitMs`, which leaves time to renew the credentials.
 * Resolves with null when `signal` is aborted. A stream alone would wait without end, as it does through an outage.
 */
export async function untilRevoked(
  raft: RaftClient,
  limitMs: number,
  signal: AbortSignal,
): Promise<Error | null> {
  let sinceMs = Infinity;
  while (await sleep(CHECK_MS, true, { signal }).catch(() => false)) {
    const errors = await Promise.any(
      raft.endpoints().map((each) => raft.connectTo(each, signal)),
    ).then(
      () => [],
      (error: AggregateError): Error[] => error.errors,
    );
    const rejection = errors.find((error) => CODES.includes(nameCall(error).code));
    sinceMs = rejection === undefined ? Infinity : Math.min(sinceMs, performance.now());
    if (rejection !== undefined && performance.now() - sinceMs >= limitMs) {
      return rejection;
    }
  }
  return null;
}
