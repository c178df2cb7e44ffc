import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { is, ANY } from "@dt/codec/internal";
import { isPromise } from "../util/is-promise.ts";
import { checker, optionsOf } from "../util/option-check.ts";
import { saslPrep } from "./sasl-prep.ts";
import { KEY_BYTES, sign, storedKeyOf, xor } from "./scram-keys.ts";
import {
  MAX_MESSAGE_BYTES,
  formatServerFirst,
  parseClientFinal,
  parseClientFirst,
  type ClientFirst,
} from "./scram-message.ts";
import { DEFAULT_ITERATIONS, type ScramSecret } from "./scram-secret.ts";
import type { ServerExchange, ServerMechanism, ServerStep } from "./mechanism.ts";

export const SCRAM_MECHANISM = "SCRAM-SHA-256";

const NONCE_BYTES = 18;
const SALT_BYTES = 16;

/** Looks up the secret of a user by its SASLprep-normalized name. Returns null for an unknown user. */
export type ScramUsers = (name: string) => ScramSecret | null | Promise<ScramSecret | null>;

/** Options of `scramAuth`. */
export interface ScramAuthOptions {
  /**
   * The key for the fake salts of unknown users. Share it across servers and restarts, so that
   * these salts are as stable as real ones. Default: random for each mechanism.
   */
  readonly decoyKey?: Buffer;
  /** The iteration count sent for unknown users. Use the count that most users have. Default: 15,000. */
  readonly decoyIterations?: number;
  /** Generates the nonce. For test vectors. */
  readonly random?: () => string;
}

/**
 * Authenticates clients with SCRAM-SHA-256 (RFC 5802, RFC 7677), without channel binding. The password is never sent,
 * and the messages cannot be replayed. An unknown user takes as long to reject as a wrong password.
 */
export function scramAuth(users: ScramUsers, options: ScramAuthOptions = {}): ServerMechanism {
  const known = optionsOf({ decoyKey: ANY, decoyIterations: ANY, random: ANY });
  checker.check({ users, options }, { users: is.func, options: known });
  const decoys = new Decoys(
    options.decoyKey ?? randomBytes(KEY_BYTES),
    options.decoyIterations ?? DEFAULT_ITERATIONS,
  );
  const random = options.random ?? (() => randomBytes(NONCE_BYTES).toString("base64"));
  return { name: SCRAM_MECHANISM, start: () => new ScramServerExchange(users, decoys, random) };
}

/** Creates fake secrets for unknown users. No password matches them. */
class Decoys {
  readonly #key: Buffer;
  readonly #iterations: number;

  constructor(key: Buffer, iterations: number) {
    this.#key = key;
    this.#iterations = iterations;
  }

  of(name: string): ScramSecret {
    const salt = createHmac("sha256", this.#key).update(name).digest().subarray(0, SALT_BYTES);
    const storedKey = randomBytes(KEY_BYTES);
    return { iterations: this.#iterations, salt, storedKey, serverKey: storedKey };
  }
}

/** The state after the client's first message. */
interface Challenged {
  readonly first: ClientFirst;
  readonly name: string;
  readonly nonce: string;
  readonly serverFirst: string;
  readonly secret: ScramSecret;
}

class ScramServerExchange implements ServerExchange {
  readonly #users: ScramUsers;
  readonly #decoys: Decoys;
  readonly #random: () => string;
  #user: string | null = null;
  #challenged: Challenged | null = null;
  #isOver = false;

  constructor(users: ScramUsers, decoys: Decoys, random: () => string) {
    this.#users = users;
    this.#decoys = decoys;
    this.#random = random;
  }

  get user(): string | null {
    return this.#user;
  }

  step(data: Buffer): ServerStep | Promise<ServerStep> {
    if (this.#isOver || data.length > MAX_MESSAGE_BYTES) {
      return reject("the message is too long, or the exchange has completed");
    }
    const text = data.toString("utf8");
    return this.#challenged === null ? this.#first(text) : this.#final(text, this.#challenged);
  }

  #first(text: string): ServerStep | Promise<ServerStep> {
    const first = parseClientFirst(text);
    const name = first === null ? null : saslPrep(first.name);
    if (first === null || name === null) {
      return reject("malformed first message");
    }
    this.#user = name;
    const found = this.#users(name);
    return isPromise(found)
      ? found.then((secret) => this.#challenge(first, name, secret))
      : this.#challenge(first, name, found);
  }

  #challenge(first: ClientFirst, name: string, found: ScramSecret | null): ServerStep {
    const decoy = this.#decoys.of(name);
    const secret = found ?? decoy;
    const nonce = first.nonce + this.#random();
    const { salt, iterations } = secret;
    const serverFirst = formatServerFirst({ nonce, salt, iterations });
    this.#challenged = { first, name, nonce, serverFirst, secret };
    return { kind: "challenge", data: Buffer.from(serverFirst) };
  }

  #final(text: string, challenged: Challenged): ServerStep {
    this.#isOver = true;
    const { first, name, nonce, serverFirst, secret } = challenged;
    const final = parseClientFinal(text);
    if (
      final === null ||
      !isSameNonce(final.nonce, nonce, first.nonce) ||
      final.binding.toString("utf8") !== first.gs2Header ||
      final.proof.length !== KEY_BYTES
    ) {
      return reject("the final message is malformed or has the wrong nonce");
    }
    const authMessage = `${first.bare},${serverFirst},${final.withoutProof}`;
    const clientKey = xor(final.proof, sign(secret.storedKey, authMessage));
    const signature = sign(secret.serverKey, authMessage);
    if (!timingSafeEqual(storedKeyOf(clientKey), secret.storedKey)) {
      return reject(`unknown user "${name}" or wrong password`);
    }
    const data = Buffer.from(`v=${signature.toString("base64")}`);
    return { kind: "accept", identity: { kind: "scram", name }, data };
  }
}

/** librdkafka before 2.6.1 prepends the client nonce a second time. The proof covers the nonce as sent. */
function isSameNonce(given: string, nonce: string, clientNonce: string): boolean {
  return given === nonce || given === clientNonce + nonce;
}

function reject(reason: string): ServerStep {
  return { kind: "reject", reason };
}
