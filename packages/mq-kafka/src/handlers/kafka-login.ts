import type { Socket } from "node:net";
import type { ServerExchange } from "@dt/rpc";
import { ErrorCode } from "../protocol/error-code.ts";
import type { KafkaAccess, KafkaPeer } from "../kafka-host.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";

/** The response to one SASL message. */
export interface LoginStep {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  readonly authBytes: Buffer;
}

const NOTHING = Buffer.alloc(0);

/** The identity and SASL state of one connection. */
export class KafkaLogin {
  readonly #socket: Socket;
  readonly #access: KafkaAccess;
  #peer: KafkaPeer | null;
  #exchange: ServerExchange | null = null;
  #isRaw = false;
  #hasLoggedIn = false;
  #rejection: string | null = null;

  /** `peer` is null if the client must authenticate. */
  constructor(socket: Socket, access: KafkaAccess, peer: KafkaPeer | null) {
    this.#socket = socket;
    this.#access = access;
    this.#peer = peer;
  }

  get peer(): KafkaPeer | null {
    return this.#peer;
  }

  /** The next SASL messages are sent without Kafka request headers, as old clients do. */
  get isRaw(): boolean {
    return this.#isRaw;
  }

  /** Why the connection closes after the response, or null. */
  get rejection(): string | null {
    return this.#rejection;
  }

  begin(name: string, isRaw: boolean): { errorCode: ErrorCode; mechanisms: readonly string[] } {
    const all = this.#access.mechanisms(this.#socket);
    const chosen = all.find((mechanism) => mechanism.name === name);
    this.#exchange = chosen?.start({ socket: this.#socket }) ?? null;
    this.#isRaw = isRaw && chosen !== undefined;
    return {
      errorCode: chosen === undefined ? ErrorCode.unknownMechanism : ErrorCode.none,
      mechanisms: all.map((mechanism) => mechanism.name),
    };
  }

  async step(message: Buffer): Promise<LoginStep> {
    if (this.#exchange === null) {
      const reason = "SaslAuthenticate requires a preceding SaslHandshake";
      return this.#reject(ErrorCode.illegalLogin, reason, reason);
    }
    const step = await this.#exchange.step(message);
    switch (step.kind) {
      case "challenge":
        return { errorCode: ErrorCode.none, errorMessage: null, authBytes: Buffer.from(step.data) };
      case "accept": {
        const before = this.#hasLoggedIn ? this.#peer?.identity : undefined;
        const { kind, name } = step.identity;
        if (before !== undefined && (before.kind !== kind || before.name !== name)) {
          const reason = `a connection of ${before.kind}:${before.name} cannot change its user`;
          return this.#reject(ErrorCode.loginFailed, reason, reason);
        }
        this.#hasLoggedIn = true;
        const { remoteAddress, remotePort } = this.#socket;
        this.#peer = { identity: step.identity, address: `${remoteAddress}:${remotePort}` };
        this.#exchange = null;
        this.#isRaw = false;
        return { errorCode: ErrorCode.none, errorMessage: null, authBytes: Buffer.from(step.data) };
      }
      case "reject":
        // The client does not get the reason, which would help an attacker guess credentials.
        return this.#reject(ErrorCode.loginFailed, "Authentication failed", step.reason);
    }
  }

  /** Rejects with a ProtocolError if authentication fails, because raw SASL has no error response. */
  async rawStep(message: Buffer): Promise<readonly Buffer[]> {
    const { authBytes } = await this.step(message);
    if (this.#rejection !== null) {
      throw new ProtocolError(this.#rejection);
    }
    const length = Buffer.allocUnsafe(4);
    length.writeInt32BE(authBytes.length, 0);
    return [length, authBytes];
  }

  #reject(errorCode: ErrorCode, errorMessage: string, reason: string): LoginStep {
    this.#exchange = null;
    this.#rejection = reason;
    return { errorCode, errorMessage, authBytes: NOTHING };
  }
}
