import { Handshake, type HandshakeDeps } from "./handshake.ts";
import { encodeChallenge, readAuthStep } from "./auth-step-frame.ts";
import {
  encodeAcceptance,
  readFirstFrame,
  readRejectionFrame,
  type AuthMessage,
} from "./handshake-frame.ts";
import { Kind } from "../wire/frame.ts";
import {
  AuthFailure,
  type AuthIdentity,
  type ServerExchange,
  type ServerStep,
} from "../auth/mechanism.ts";
import { RpcError } from "../errors.ts";
import { Status } from "../wire/status.ts";
import type { ServerAuth } from "../auth/server-auth.ts";
import type { ConnectionRejectionCode } from "../wire/response-code.ts";
import type { PeerInfo } from "./peer.ts";

/** The same message for every failure, so that it reveals nothing about users. */
const FAILED = "the authentication failed";

export interface ServerHandshakeDeps extends HandshakeDeps {
  /** Null accepts all clients. */
  readonly auth: ServerAuth | null;
}

/** The server side of the handshake. */
export class ServerHandshake extends Handshake {
  readonly #auth: ServerAuth | null;
  #helloSeq = 0;
  #peer: PeerInfo | null = null;
  #mechanism = "";
  #isGuessable = true;
  #exchange: ServerExchange | null = null;
  #challengeSeq = 0;

  constructor(deps: ServerHandshakeDeps) {
    super(deps);
    this.#auth = deps.auth;
  }

  protected override onFrame(frame: Buffer): void {
    if (this.#exchange === null) {
      this.#onHello(frame);
    } else {
      this.#onResponse(frame, this.#exchange);
    }
  }

  #onHello(frame: Buffer): void {
    const first = readFirstFrame(frame, Kind.request, this.address);
    switch (first.kind) {
      case "rejection":
        this.fail(first.error);
        return;
      case "violation":
        this.violate(first.seq, first.rejection);
        return;
      case "hello":
        this.#helloSeq = first.seq;
        this.#peer = first.peer;
    }
    if (this.#auth === null) {
      this.#accept(first.peer, null);
    } else {
      this.#authenticate(this.#auth, first.auth);
    }
  }

  #authenticate(auth: ServerAuth, message: AuthMessage | null): void {
    const mechanism = auth.find(message?.mechanism ?? "");
    if (mechanism === null) {
      const asked = message === null ? "no credentials" : "unsupported mechanism";
      this.rejectUnauthenticated(this.#helloSeq, asked, `this server accepts ${auth.names}`);
      return;
    }
    this.#mechanism = mechanism.name;
    this.#isGuessable = mechanism.isGuessable ?? true;
    this.invoke(
      () => mechanism.start({ socket: this.deps.socket }),
      isExchange,
      (exchange) => {
        this.#exchange = exchange;
        this.#step(exchange, message?.data ?? Buffer.alloc(0));
      },
      (error) => this.#onFailed(error),
    );
  }

  #onResponse(frame: Buffer, exchange: ServerExchange): void {
    const rejection = readRejectionFrame(frame);
    if (rejection !== null) {
      this.fail(rejection);
      return;
    }
    const result = readAuthStep(frame, Kind.response);
    if (result === null || result.seq !== this.#challengeSeq) {
      const code: ConnectionRejectionCode = "DT_RPC_FIRST_FRAME";
      const message = "expected the response to the challenge";
      this.violate(this.#helloSeq, { status: Status.invalid, code, message });
      return;
    }
    this.#step(exchange, result.data);
  }

  #step(exchange: ServerExchange, data: Buffer): void {
    if (this.#mustWait()) {
      return;
    }
    this.invoke(
      () => exchange.step(data),
      isStep,
      (step) => this.#onStep(step),
      (error) => this.#onFailed(error),
    );
  }

  #onStep(step: ServerStep): void {
    const peer = this.#peer;
    // Checked again, because this step may have revealed the user, and other logins may have failed in the meantime.
    if (this.#mustWait()) {
      return;
    }
    if (step.kind === "challenge") {
      this.#challengeSeq++;
      this.deps.socket.write(encodeChallenge(this.#challengeSeq, step.data));
    } else if (step.kind === "accept" && peer !== null) {
      this.#accept({ ...peer, identity: frozen(step.identity) }, step.data);
    } else if (step.kind === "reject") {
      this.#onRejected(step.reason);
    }
  }

  /** Any error of a mechanism rejects the client. Unless it is an AuthFailure, it is also a local error. */
  #onFailed(error: unknown): void {
    if (error instanceof AuthFailure) {
      this.#onRejected(error.reason);
    } else {
      this.#onRejected(String(error), { cause: error });
    }
  }

  #onRejected(reason: string, options: ErrorOptions = {}): void {
    const user = this.#limitedUser();
    if (user !== null) {
      this.#auth?.limit.failed(this.#host(), user, performance.now());
    }
    this.rejectUnauthenticated(this.#helloSeq, reason, FAILED, options);
  }

  /** Rejects the client if its user and address have too many failed logins. */
  #mustWait(): boolean {
    const user = this.#limitedUser();
    const waitMs =
      user === null ? 0 : (this.#auth?.limit.waitMs(this.#host(), user, performance.now()) ?? 0);
    if (waitMs <= 0) {
      return false;
    }
    const code: ConnectionRejectionCode = "DT_RPC_LOGIN_LIMIT";
    const message = `too many failed logins for this user and address, wait ${Math.ceil(waitMs)} ms`;
    const error = new RpcError({ code: "DT_RPC_REJECTED", reason: code, fact: this.#host() });
    this.reject(this.#helloSeq, { status: Status.flowControl, code, message }, error);
    return true;
  }

  /** The user that failures count against. Null if the mechanism is exempt, or the user is not known yet. */
  #limitedUser(): string | null {
    const user = this.#exchange?.user;
    const name = user === undefined ? "" : user;
    return this.#isGuessable ? name : null;
  }

  #accept(peer: PeerInfo, lastMessage: Uint8Array | null): void {
    this.decide(peer, this.#helloSeq, () => {
      const { socket, options } = this.deps;
      const data = lastMessage === null ? null : Buffer.from(lastMessage);
      const auth = data === null ? null : { mechanism: this.#mechanism, data };
      socket.write(encodeAcceptance(this.#helloSeq, options.identity, options, auth));
      this.done(peer);
    });
  }

  #host(): string {
    return this.deps.socket.remoteAddress ?? "unix";
  }
}

function frozen({ kind, name }: AuthIdentity): AuthIdentity {
  return Object.freeze({ kind, name });
}

function isExchange(result: unknown): boolean {
  return typeof result === "object" && result !== null && "step" in result;
}

/** An accepting step must name the identity with strings. A promise of a name is invalid. */
function isStep(result: unknown): boolean {
  const step = result as Partial<Record<"kind" | "data" | "reason" | "identity", unknown>> | null;
  if (typeof step !== "object" || step === null) {
    return false;
  }
  if (step.kind === "reject") {
    return true;
  }
  const identity = step.identity as Partial<AuthIdentity> | null | undefined;
  const isNamed = typeof identity?.kind === "string" && typeof identity.name === "string";
  const isKnown = step.kind === "challenge" || (step.kind === "accept" && isNamed);
  return isKnown && step.data instanceof Uint8Array;
}
