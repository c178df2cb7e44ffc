import { AuthFailure, type ClientCredentials, type ClientExchange } from "../auth/mechanism.ts";
import { Handshake, type HandshakeDeps } from "./handshake.ts";
import { encodeChallengeResponse, readAuthStep } from "./auth-step-frame.ts";
import { encodeOffer, readFirstFrame, type AuthMessage } from "./handshake-frame.ts";
import { Kind } from "../wire/frame.ts";

export interface ClientHandshakeDeps extends HandshakeDeps {
  /** Null for an anonymous client. */
  readonly credentials: ClientCredentials | null;
}

/** The client side of the handshake, which sends the first frame. */
export class ClientHandshake extends Handshake {
  readonly #credentials: ClientCredentials | null;
  #exchange: ClientExchange | null = null;

  constructor(deps: ClientHandshakeDeps) {
    super(deps);
    this.#credentials = deps.credentials;
  }

  override listen(): void {
    super.listen();
    const credentials = this.#credentials;
    if (credentials === null) {
      this.#offer(null);
      return;
    }
    const onError = (error: unknown): void => this.#onAuthFailed(error);
    const onExchange = (exchange: ClientExchange): void => {
      this.#exchange = exchange;
      const onFirst = (first: Uint8Array): void =>
        this.#offer({ mechanism: credentials.name, data: Buffer.from(first) });
      this.invoke(() => exchange.first(), isBytes, onFirst, onError);
    };
    this.invoke(() => credentials.start(), isObject, onExchange, onError);
  }

  #offer(auth: AuthMessage | null): void {
    const { socket, options } = this.deps;
    socket.write(encodeOffer(options.identity, options, auth));
  }

  protected override onFrame(frame: Buffer): void {
    const exchange = this.#exchange;
    const challenge = exchange === null ? null : readAuthStep(frame, Kind.request);
    if (exchange === null || challenge === null) {
      this.#onResponse(frame, exchange);
      return;
    }
    const { seq, data } = challenge;
    this.invoke(
      () => exchange.step(data),
      isBytes,
      (result) => void this.deps.socket.write(encodeChallengeResponse(seq, result)),
      (error) => this.#onAuthFailed(error),
    );
  }

  #onResponse(frame: Buffer, exchange: ClientExchange | null): void {
    const first = readFirstFrame(frame, Kind.response, this.address);
    if (first.kind === "rejection") {
      this.fail(first.error);
      return;
    }
    if (first.kind === "violation") {
      this.violate(first.seq, first.rejection);
      return;
    }
    const { peer, auth } = first;
    const onTrusted = (): void => this.decide(peer, 0, () => this.done(peer));
    if (exchange === null) {
      onTrusted();
      return;
    }
    // A client with credentials requires the server to use them, and verifies the final message.
    this.invoke(
      () => {
        if (auth === null || auth.mechanism !== this.#credentials?.name) {
          throw new AuthFailure("the server skipped authentication");
        }
        return exchange.finish(auth.data);
      },
      () => true,
      onTrusted,
      (error) => this.#onAuthFailed(error),
    );
  }

  #onAuthFailed(error: unknown): void {
    if (error instanceof AuthFailure) {
      this.rejectUnauthenticated(0, error.reason, error.reason);
    } else {
      const message = "the client could not continue the authentication";
      this.rejectUnauthenticated(0, String(error), message, { cause: error });
    }
  }
}

function isObject(result: unknown): boolean {
  return typeof result === "object" && result !== null;
}

function isBytes(result: unknown): boolean {
  return result instanceof Uint8Array;
}
