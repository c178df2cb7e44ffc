import { createHmac, randomBytes } from "node:crypto";
import { isIP, type Socket } from "node:net";
import { TLSSocket } from "node:tls";
import {
  LoginLimit,
  scramCredentials,
  type AuthIdentity,
  type ServerExchange,
  type ServerMechanism,
  type ServerOptions,
} from "@dt/rpc";

/** Passwords are salted by threads that the logs need: one at a time, and few may wait. */
const MAX_WAITING = 8;
/** Credentials that are known to be good: salting them for each request would take all the time there is. */
const MAX_PROVED = 1000;
const MAX_ADDRESSES = 4096;

const SCRAM = "SCRAM-SHA-256";

/** What the port of the node asks of its clients. */
export type NodeSecurity = Pick<ServerOptions, "tls" | "auth">;

/** A password that was not looked at: too many failures before it, or too many logins at the same time. */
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

/** Lets in at other ports whom the node's own port lets in. */
export class ClientLogins {
  readonly #security: () => NodeSecurity;
  readonly #limit: LoginLimit;
  readonly #cacheKey = randomBytes(32);
  /** Whose they are, by a digest of them. */
  #proved = new Map<string, AuthIdentity>();
  #waiting = 0;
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

  /** Whether anybody has to prove anything. */
  get areNeeded(): boolean {
    return this.#security().auth !== undefined;
  }

  /** Other users and tokens count from now on. */
  reload(): void {
    this.#proved = new Map(); // A login that is under way adds to the old one.
  }

  /** The node's port takes nobody without a certificate, and this connection has none. */
  lacksCertificate(socket: Socket): boolean {
    return this.#security().tls?.clientCertificate === "required" && !hasCertificate(socket);
  }

  /** Who is at a connection without a word: by certificate, or anonymously. Null for whoever has to log in. */
  async withoutLogin(socket: Socket): Promise<AuthIdentity | null> {
    return this.areNeeded
      ? ((await this.#accepts("EXTERNAL", socket, "")) ??
          (await this.#accepts("ANONYMOUS", socket, "")))
      : NOBODY;
  }

  /** Null for a token that nobody has. */
  byToken(socket: Socket, token: string): Promise<AuthIdentity | null> {
    return this.#accepts("TOKEN", socket, token);
  }

  /** Null for a wrong one. Rejects with a LoginRejection. */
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
    const waitMs = this.#limit.waitMs(remoteAddress, user, performance.now());
    if (waitMs > 0) {
      throw new LoginRejection(false, waitMs);
    }
    if (this.#waiting >= MAX_WAITING) {
      throw new LoginRejection(true, 1000);
    }
    const identity = await this.#inTurn(() => byPassword(mechanism, socket, user, password));
    if (identity === null) {
      this.#limit.failed(remoteAddress, user, performance.now());
      return null;
    }
    if (proved.size >= MAX_PROVED) {
      proved.clear();
    }
    proved.set(digest, identity);
    return identity;
  }

  /** For protocols that have SCRAM-SHA-256 themselves; null where there are no passwords. */
  scram(): ServerMechanism | null {
    const mechanism = this.#find(SCRAM);
    return mechanism === null
      ? null
      : {
          name: mechanism.name,
          start: (context) => this.#limited(mechanism.start(context), context.socket),
        };
  }

  #limited(exchange: ServerExchange, { remoteAddress = "" }: Socket): ServerExchange {
    return {
      step: async (data) => {
        const step = await exchange.step(data);
        const { user } = exchange;
        if (typeof user !== "string") {
          return step;
        }
        if (this.#limit.waitMs(remoteAddress, user, performance.now()) > 0) {
          return { kind: "reject", reason: `too many failures of "${user}"` };
        }
        if (step.kind === "reject") {
          this.#limit.failed(remoteAddress, user, performance.now());
        }
        return step;
      },
    };
  }

  #find(name: string): ServerMechanism | null {
    const { auth } = this.#security();
    return auth?.mechanisms.find((mechanism) => mechanism.name === name) ?? null;
  }

  /** Of mechanisms with a single message. */
  async #accepts(name: string, socket: Socket, message: string): Promise<AuthIdentity | null> {
    const step = await this.#find(name)?.start({ socket }).step(Buffer.from(message));
    return step?.kind === "accept" ? step.identity : null;
  }

  async #inTurn<T>(check: () => Promise<T>): Promise<T> {
    this.#waiting++;
    const result = this.#last.then(check);
    this.#last = result.catch(() => {}); // Whoever asked hears of it.
    try {
      return await result;
    } finally {
      this.#waiting--;
    }
  }
}

/** Of a node where nobody has to prove anything. */
const NOBODY: AuthIdentity = { kind: "anonymous", name: "" };

/** Plays the client of the mechanism, too: so a password counts here exactly when it counts there. */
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
    // A name or password that none can have.
    return null;
  }
}

/** Some supported versions of Node call a resumed session authorized in which no certificate was ever shown. */
function hasCertificate(socket: Socket): boolean {
  return (
    socket instanceof TLSSocket &&
    socket.authorized &&
    socket.getPeerX509Certificate() !== undefined
  );
}

/** Nobody else can read what is sent. */
export function isPrivate(socket: Socket): boolean {
  const address = (socket.remoteAddress ?? "").replace(/^::ffff:/u, "");
  const isLocal = address === "::1" || (isIP(address) === 4 && address.startsWith("127."));
  return socket instanceof TLSSocket || isLocal;
}
