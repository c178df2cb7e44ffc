import type { Socket } from "node:net";
import type { ServerExchange } from "@dt/rpc";
import { ErrorCode } from "../protocol/error-code.ts";
import type { KafkaAccess, KafkaPeer } from "../kafka-host.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";

/** How a message of a login is answered. */
export interface LoginStep {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  readonly authBytes: Buffer;
}

const NOTHING = Buffer.alloc(0);

/** Who is at one connection, and the login that he is at. */
export class KafkaLogin {
  readonly #socket: Socket;
  readonly #access: KafkaAccess;
  #peer: KafkaPeer | null;
  #exchange: ServerExchange | null = null;
  #isRaw = false;
  #rejection: string | null = null;

  /** `peer` is null for whoever has to log in. */
  constructor(socket: Socket, access: KafkaAccess, peer: KafkaPeer | null) {
    this.#socket = socket;
    this.#access = access;
    this.#peer = peer;
  }

  get peer(): KafkaPeer | null {
    return this.#peer;
  }

  /** The next messages of the login come and go without anything around them, as old clients have it. */
  get isRaw(): boolean {
    return this.#isRaw;
  }

  /** Why the connection ends behind the answer; null while it does not. */
  get refusal(): string | null {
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
      const reason = "a login begins with the name of its mechanism";
      return this.#reject(ErrorCode.illegalLogin, reason, reason);
    }
    const step = await this.#exchange.step(message);
    switch (step.kind) {
      case "challenge":
        return { errorCode: ErrorCode.none, errorMessage: null, authBytes: Buffer.from(step.data) };
      case "accept": {
        const { remoteAddress, remotePort } = this.#socket;
        this.#peer = { identity: step.identity, address: `${remoteAddress}:${remotePort}` };
        this.#exchange = null;
        this.#isRaw = false;
        return { errorCode: ErrorCode.none, errorMessage: null, authBytes: Buffer.from(step.data) };
      }
      case "reject":
        // Why is not told: it would help whoever guesses.
        return this.#reject(ErrorCode.loginFailed, "Authentication failed", step.reason);
    }
  }

  /** Rejects with a ProtocolError for a login that is refused: there is no other answer. */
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
