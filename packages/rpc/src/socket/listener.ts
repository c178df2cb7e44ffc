import { connect, createServer, type Server, type Socket } from "node:net";
import { lstat, unlink } from "node:fs/promises";
import { is } from "@dt/codec/internal";
import { checker } from "../util/option-check.ts";
import { RepeatLog } from "../logging/repeat-log.ts";
import { roomFor } from "./open-files.ts";
import { describeAddress } from "../options.ts";
import { isAddressInUse, isRefused, listenError } from "./socket-error.ts";
import type { Logger } from "../logging/logger.ts";
import type { Address } from "../handshake/peer.ts";

/** Without a host, Node would listen on all interfaces. */
const ADDRESS = is.matching(
  "{ host, port } or { path }",
  (value: { readonly host?: unknown }) =>
    is.object(value, "", []) &&
    ("port" in value ? typeof value.host === "string" && value.host !== "" : "path" in value),
);

/** Throws DT_RPC_OPTIONS. */
export function checkListenAddress(address: Address): void {
  checker.check({ address }, { address: ADDRESS });
}

/** A listening socket. */
export class Listener {
  readonly #server: Server;
  readonly #logger: Logger;
  /** Aborts the pending attempt to listen. */
  #abort: ((error: Error) => void) | null = null;
  #isClosed = false;
  readonly #fullLog: RepeatLog;

  /** The second callback rejects a socket because the process is short of file descriptors. */
  constructor(
    onSocket: (socket: Socket) => void,
    reject: (socket: Socket) => void,
    logger: Logger,
  ) {
    this.#server = createServer({ noDelay: true }, (socket) => {
      const room = roomFor(socket);
      if (room === "serve") {
        onSocket(socket);
        return;
      }
      this.#fullLog.note("", { address: `${socket.remoteAddress}:${socket.remotePort}` });
      if (room === "reject") {
        reject(socket);
      } else {
        socket.on("error", () => {}); // The socket is destroyed anyway.
        socket.destroy();
      }
    });
    this.#logger = logger;
    this.#fullLog = new RepeatLog((facts, message) => logger.warn(facts, message), {
      message: "too many open files; rejecting connections",
    });
  }

  /** Resolves with the bound address. Rejects with DT_RPC_LISTEN. */
  async listen(address: Address): Promise<Address> {
    checkListenAddress(address);
    try {
      return await this.#bind(address);
    } catch (error) {
      if ("path" in address && isAddressInUse(error) && (await isStale(address.path))) {
        this.#logger.warn({ path: address.path }, "replaced a stale socket file");
        return this.#retry(address, address.path);
      }
      throw listenError(describeAddress(address), error);
    }
  }

  /** Stops accepting. Resolves when every accepted socket has closed. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#abort?.(closedError());
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
    });
  }

  async #retry(address: Address, path: string): Promise<Address> {
    try {
      await unlink(path);
      return await this.#bind(address);
    } catch (error) {
      throw listenError(describeAddress(address), error);
    }
  }

  #bind(address: Address): Promise<Address> {
    const server = this.#server;
    return new Promise((resolve, reject) => {
      if (this.#isClosed) {
        reject(closedError());
        return;
      }
      this.#abort = reject;
      server.once("error", reject);
      server.listen({ ...address }, () => {
        this.#abort = null;
        server.off("error", reject);
        server.on("error", this.#onError);
        const bound = server.address();
        resolve(
          bound !== null && typeof bound === "object"
            ? { host: bound.address, port: bound.port }
            : address,
        );
      });
    });
  }

  readonly #onError = (error: Error): void => {
    this.#logger.error({ err: error }, "the listening socket failed");
  };
}

/** ECANCELED is the system's code for an operation whose descriptor was closed. */
function closedError(): Error {
  return Object.assign(new Error("closed before it started listening"), { code: "ECANCELED" });
}

/**
 * Whether a socket file was left by a dead process: it refuses connections, and is still the same file afterwards.
 * Two processes that start simultaneously may both conclude this, and the later one gets the path.
 */
async function isStale(path: string): Promise<boolean> {
  const before = await socketFile(path);
  if (before === null || !(await isDead(path))) {
    return false;
  }
  const after = await socketFile(path);
  return after !== null && after.ino === before.ino && after.ctimeMs === before.ctimeMs;
}

async function socketFile(path: string): Promise<{ ino: number; ctimeMs: number } | null> {
  try {
    const found = await lstat(path);
    return found.isSocket() ? found : null;
  } catch {
    // A missing or inaccessible file cannot be replaced.
    return null;
  }
}

function isDead(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = connect({ path });
    probe.once("connect", () => {
      probe.destroy();
      resolve(false);
    });
    probe.once("error", (error) => {
      resolve(isRefused(error));
    });
  });
}
