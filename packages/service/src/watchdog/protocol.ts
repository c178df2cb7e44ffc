import type { ClientTls } from "@dt/rpc";
import type { CredentialSource } from "@dt/rpc/internal";

/**
 * The positions in the memory that the main thread shares with the watchdog. `run` numbers the runs of methods, and is 0 between
 * them. The watchdog writes only the last two: it has seen the run `seenRun` for `seenMs`.
 */
export const Slot = { run: 0, replica: 1, method: 2, key: 3, seenRun: 4, seenMs: 5 } as const;

/** The key of a write from the log. Every replica must run it, so it is only logged. */
export const NO_KEY = 0;

/** A running call is reported at this interval. A client needs longer to leave a silent node. */
export const REPORT_MS = 300;

/** What the watchdog needs to know about a replica, because it cannot ask a blocked thread. */
export interface WatchedReplica {
  readonly service: string;
  readonly groupId: number;
  /** This node's id, with `isolateSlowMethods`. */
  readonly isolatingId?: number | undefined;
  readonly methods: readonly string[];
  readonly maxBlockMs: number;
  readonly peers: readonly { readonly host: string; readonly port: number }[];
  readonly tls: ClientTls | undefined;
  readonly login: CredentialSource | undefined;
}

/** Tells the other members that a call has blocked this one for `ms`. */
export interface SlowCall {
  /** Both are set if the calls of this method with other inputs should wait for the node too. */
  readonly method?: string | undefined;
  readonly nodeId?: number | undefined;
  /** A checksum of the method, the input and the caller. */
  readonly key: number;
  readonly ms: number;
  readonly state: "running" | "returned" | "killed";
}
