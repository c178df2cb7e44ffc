// Hot path: per call. Bench: apps/bench service.
import { Worker } from "node:worker_threads";
import type { GroupNode } from "@dt/cluster";
import type { Logger, RaftGroup } from "@dt/raft";
import type { ClientTls } from "@dt/rpc";
import { CREDENTIAL_SOURCES } from "@dt/rpc/internal";
import { Slot, type WatchedReplica } from "./protocol.ts";

/** The thread's copy of the members and the certificates is at most this old when a method starts. */
const REFRESH_MS = 1000;

/** Limits how long one call may block a node. */
export interface WatchdogOptions {
  /**
   * Ends the process with SIGKILL when a read or a write has run for this many milliseconds. A supervisor must
   * restart it. The other nodes reject that call for a minute. Migrations have no limit, and neither has a process whose
   * inspector is open. At least 1000, or `Infinity`. Default 30,000.
   *
   * Only a node that logs in with built-in credentials of `dt/rpc`, or without any, can report the call to the others.
   * Process 1 cannot kill itself, so a container needs an init process, as with `docker run --init`.
   */
  readonly maxBlockMs?: number | undefined;
  /**
   * While a method blocks a node, or has ended one that has not returned, all its calls wait on the other nodes. One method then cannot
   * take the majority, but its quick calls wait too. Five seconds after the node has ended, they fail with DT_SERVICE_BLOCKED.
   * With false, only the same call waits. Default true.
   */
  readonly isolateSlowMethods?: boolean | undefined;
}

const shared = new Int32Array(new SharedArrayBuffer(4 * Object.keys(Slot).length));
/** One for the process. */
let thread: Worker | undefined;
let starting: Promise<void> | undefined;
let lastId = 0;
let lastRun = 0;

/** Tells the watchdog's thread which method of one replica is running. */
export class Watchdog {
  readonly #id = ++lastId;
  readonly #methods: string[] = [];
  readonly #describe: () => WatchedReplica;
  readonly #timer = setInterval(() => (this.#isCurrent = false), REFRESH_MS).unref();
  #isCurrent = false;

  constructor(
    service: string,
    group: RaftGroup<Buffer>,
    node: GroupNode,
    maxBlockMs: number,
    logger: Logger,
    isolateSlowMethods: boolean = true,
  ) {
    void startWatchdog(logger);
    this.#describe = () => {
      const { tls, auth } = node.peerSecurity?.().clientOptions ?? {};
      return {
        service,
        groupId: group.groupId,
        isolatingId: isolateSlowMethods ? group.nodeId : undefined,
        methods: this.#methods,
        // A breakpoint blocks a method too.
        maxBlockMs: isInspected() ? Infinity : maxBlockMs,
        peers: group.configuration.members
          .filter(({ nodeId }) => nodeId !== group.nodeId)
          .map(({ host, port }) => ({ host, port })),
        tls: tls && plainTls(tls),
        login: auth && CREDENTIAL_SOURCES.get(auth),
      };
    };
  }

  /** Starts a run, which replaces the current one. */
  enter(method: string, key: number): void {
    let at = this.#methods.indexOf(method);
    if (at < 0 || !this.#isCurrent) {
      at = at < 0 ? this.#methods.push(method) - 1 : at;
      this.#isCurrent = true;
      thread?.postMessage([this.#id, this.#describe()], []);
    }
    // The thread reads the others only after `run` has been unchanged for a tick, so these need no atomic stores.
    shared[Slot.run] = lastRun = (lastRun & 0x1fff_ffff) + 1;
    shared[Slot.replica] = this.#id;
    shared[Slot.method] = at;
    shared[Slot.key] = key;
  }

  /** Ends the run. Returns its milliseconds without pauses of the process, or 0 if it was short or has already ended. */
  leave(): number {
    const run = shared[Slot.run];
    shared[Slot.run] = 0;
    if (run === 0 || shared[Slot.seenRun] !== run) {
      return 0;
    }
    return Atomics.exchange(shared, Slot.seenMs, 0);
  }

  close(): void {
    clearInterval(this.#timer);
    thread?.postMessage([this.#id], []);
  }
}

function isInspected(): boolean {
  return (
    process.features.inspector && process.getBuiltinModule("node:inspector").url() !== undefined
  );
}

/** A message to a thread cannot hold a Proxy, which some configuration libraries return. */
function plainTls(tls: ClientTls): ClientTls {
  const { cert, key, passphrase, minVersion, ciphers, serverName } = tls;
  const ca = tls.ca && [tls.ca].flat();
  const plain = { ca, cert, key, passphrase, minVersion, ciphers, serverName };
  return plain satisfies Record<keyof ClientTls, unknown> as ClientTls;
}

/** Starts the thread once. Resolves when it watches, or when its failure is logged. */
export function startWatchdog(logger: Logger): Promise<void> {
  return (starting ??= new Promise((resolve) => {
    const onError = (err: unknown): void => {
      logger.error({ err }, "the watchdog thread has failed, so slow calls are not detected");
      resolve();
    };
    try {
      const program = new URL("./watchdog-thread.js", import.meta.url);
      // The application's preloaded modules must not run again.
      const env = { ...process.env, NODE_OPTIONS: "" };
      thread = new Worker(program, { workerData: shared, execArgv: [], env });
      thread.on("error", onError).once("message", () => {
        thread?.unref();
        resolve();
      });
    } catch (error) {
      onError(error);
    }
  }));
}
