import { createHmac, randomBytes } from "node:crypto";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { TLSSocket } from "node:tls";
import { isLoopback } from "@dt/raft/internal";
import {
  scramCredentials,
  type AuthIdentity,
  type ServerExchange,
  type ServerMechanism,
  type ServerOptions,
} from "@dt/rpc";
import { LoginLimit } from "@dt/rpc/internal";

/** Passwords are hashed on the thread pool that the logs need, so only one runs at a time. A full queue takes some seconds. */
const MAX_WAITING = 1000;
/** Size of the cache of verified credentials. Hashing on every request would be too slow. */
const MAX_PROVED = 1000;
const MAX_ADDRESSES = 4096;
/** Below the ten seconds after which Kafka clients give up a login. */
const MAX_DELAY_MS = 8000;

const SCRAM = "SCRAM-SHA-256";

/** The TLS and authentication options of the native port. */
export type NodeSecurity = Pick<ServerOptions, "tls" | "auth">;

/** A login that was rejected without checking the password, after too many failures or concurrent logins. */
export class LoginRejection extends Error {
  override readonly name = "LoginRefusal";
  readonly isBusy: boolean;
  readonly waitMs: number;

  constructor(isBusy: boolean, waitMs: number) {
    super(isBusy ? "too many logins" : "too many failures");
    this.isBusy = isBusy;
    this.waitMs = waitMs;
  }
}

/** Authenticates clients on other ports by the same rules as the native port. */
export class ClientLogins {
  readonly #security: () => NodeSecurity;
  readonly #limit: LoginLimit;
  readonly #cacheKey = randomBytes(32);
  /** Verified identities, by a digest of their credentials. */
  #proved = new Map<string, AuthIdentity>();
  #waiting = 0;
  /** The last delayed login of each address and user. */
  readonly #delayed = new Map<string, Promise<unknown>>();
  #delayedCount = 0;
  #last: Promise<unknown> = Promise.resolve();

  constructor(security: () => NodeSecurity) {
    const { maxLoginFailures = 10, loginFailureMs = 1000 } = security().auth ?? {};
    this.#security = security;
    this.#limit = new LoginLimit({
      maxLoginFailures,
      loginFailureMs,
      maxLoginAddresses: MAX_ADDRESSES,
    });
  }

  /** Whether authentication is on. */
  get areNeeded(): boolean {
    return this.#security().auth !== undefined;
  }

  /** Applies reloaded users and tokens. */
  reload(): void {
    this.#proved = new Map(); // A login in flight adds to the old map.
  }

  /** Whether a client certificate is required and this connection has none. */
  lacksCertificate(socket: Socket): boolean {
    return this.#security().tls?.clientCertificate === "required" && !hasCertificate(socket);
  }

  /** Identifies a client without credentials: by certificate, or anonymously. Returns null if it must log in. */
  async withoutLogin(socket: Socket): Promise<AuthIdentity | null> {
    return this.areNeeded
      ? ((await this.#accepts("EXTERNAL", socket, "")) ??
          (await this.#accepts("ANONYMOUS", socket, "")))
      : NOBODY;
  }

  /** Returns null for an unknown token. */
  byToken(socket: Socket, token: string): Promise<AuthIdentity | null> {
    return this.#accepts("TOKEN", socket, token);
  }

  /** Returns null for a wrong password. Rejects with a LoginRejection. */
  async byPassword(socket: Socket, user: string, password: string): Promise<AuthIdentity | null> {
    const mechanism = this.#find(SCRAM);
    if (mechanism === null || user === "" || password === "") {
      return null;
    }
    const digest = createHmac("sha256", this.#cacheKey).update(`${user}:${password}`).digest("hex");
    const proved = this.#proved;
    const before = proved.get(digest);
    if (before !== undefined) {
      return before;
    }
    const { remoteAddress = "" } = socket;
    this.#checkFailures(remoteAddress, user);
    if (this.#waiting >= MAX_WAITING) {
      throw new LoginRejection(true, 1000);
    }
    return this.#inTurn(async () => {
      // The logins before this one may have verified the password, or reached the limit of failures.
      const known = proved.get(digest);
      if (known !== undefined) {
        return known;
      }
      this.#checkFailures(remoteAddress, user);
      const identity = await byPassword(mechanism, socket, user, password);
      if (identity === null) {
        this.#limit.failed(remoteAddress, user, performance.now());
        return null;
      }
      if (proved.size >= MAX_PROVED) {
        proved.clear();
      }
      proved.set(digest, identity);
      return identity;
    });
  }

  /**
   * Repeats a throttled login when the limit allows, for some seconds. Logins wait in order, so a client with an old password cannot take
   * every turn.
   */
  delayed<T>(socket: Socket, user: string, logIn: () => T | Promise<T>): Promise<T> {
    const key = `${socket.remoteAddress} ${user}`;
    const endMs = performance.now() + MAX_DELAY_MS;
    const attempt = async (wait: (ms: number) => Promise<T>): Promise<T> => {
      try {
        return await logIn();
      } catch (error) {
        const mayWait = !socket.destroyed && this.#delayedCount < MAX_WAITING;
        if (
          mayWait &&
          error instanceof LoginRejection &&
          performance.now() + error.waitMs < endMs
        ) {
          return wait(error.waitMs);
        }
        throw error;
      }
    };
    const retry = (ms: number): Promise<T> => sleep(ms, retry, { ref: false }).then(attempt);
    return attempt(() => {
      const result = Promise.allSettled([this.#delayed.get(key)]).then(() => attempt(retry));
      this.#delayed.set(key, result);
      this.#delayedCount++;
      return result.finally(() => {
        this.#delayedCount--;
        if (this.#delayed.get(key) === result) {
          this.#delayed.delete(key);
        }
      });
    });
  }

  #checkFailures(address: string, user: string): void {
    const waitMs = this.#limit.waitMs(address, user, performance.now());
    if (waitMs > 0) {
      throw new LoginRejection(false, waitMs);
    }
  }

  /** For protocols with native SCRAM-SHA-256 support. Returns null if password logins are off. A step rejects with a LoginRejection. */
  scram(): ServerMechanism | null {
    const mechanism = this.#find(SCRAM);
    return mechanism === null
      ? null
      : {
          name: mechanism.name,
          start: (context) => this.#limited(mechanism.start(context), context.socket),
        };
  }

  #limited(exchange: ServerExchange, socket: Socket): ServerExchange {
    const { remoteAddress = "" } = socket;
    return {
      step: async (data) => {
        const step = await exchange.step(data);
        const { user } = exchange;
        if (typeof user !== "string" || step.kind === "challenge") {
          return step;
        }
        return this.delayed(socket, user, () => {
          this.#checkFailures(remoteAddress, user);
          if (step.kind === "reject") {
            this.#limit.failed(remoteAddress, user, performance.now());
          }
          return step;
        });
      },
    };
  }

  #find(name: string): ServerMechanism | null {
    const { auth } = this.#security();
    return auth?.mechanisms.find((mechanism) => mechanism.name === name) ?? null;
  }

  /** Runs a single-message mechanism. */
  async #accepts(name: string, socket: Socket, message: string): Promise<AuthIdentity | null> {
    const step = await this.#find(name)?.start({ socket }).step(Buffer.from(message));
    return step?.kind === "accept" ? step.identity : null;
  }

  async #inTurn<T>(check: () => Promise<T>): Promise<T> {
    this.#waiting++;
    const result = this.#last.then(check);
    this.#last = result.catch(() => {}); // The caller receives the error.
    try {
      return await result;
    } finally {
      this.#waiting--;
    }
  }
}

/** The identity of every client if authentication is off. */
const NOBODY: AuthIdentity = { kind: "anonymous", name: "" };

/**
 * Runs both sides of the SCRAM exchange, so that a password is accepted here exactly when the native port accepts it.
 */
async function byPassword(
  mechanism: ServerMechanism,
  socket: Socket,
  user: string,
  password: string,
): Promise<AuthIdentity | null> {
  try {
    const client = scramCredentials(user, password).start();
    const server = mechanism.start({ socket });
    const challenge = await server.step(Buffer.from(client.first()));
    if (challenge.kind !== "challenge") {
      return null;
    }
    const proof = await client.step(Buffer.from(challenge.data));
    const last = await server.step(Buffer.from(proof));
    return last.kind === "accept" ? last.identity : null;
  } catch {
    // The name or password is malformed.
    return null;
  }
}

/** Some supported Node versions report a resumed session as authorized although it never presented a certificate. */
function hasCertificate(socket: Socket): boolean {
  return (
    socket instanceof TLSSocket &&
    socket.authorized &&
    socket.getPeerX509Certificate() !== undefined
  );
}

/** Whether the connection is safe from eavesdropping: TLS or loopback. */
export function isPrivate(socket: Socket): boolean {
  return socket instanceof TLSSocket || isLoopback(socket.remoteAddress ?? "");
}
