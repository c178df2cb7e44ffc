// Hot path while authentication is on: `find`, per etcd request.
import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import type { RaftClient } from "@dt/raft";
import type { AuthIdentity, ScramSecret } from "@dt/rpc";
import { SharedReading } from "../shared-reading.ts";
import type { LocalStores } from "../stores/local-stores.ts";

/** The cluster metadata key that holds the token signing key. */
const METADATA_KEY = "etcd/tokens";
const KEY_BYTES = 32;
/** A token expires this long after it was issued, or after its last use on this node. */
const GOOD_FOR_MS = 3_600_000;
/** Smaller extensions are not recorded, so clients that log in for each request take no memory. */
const RENEWAL_MS = 60_000;
const MAX_RENEWED = 100_000;

const TOKEN = /^(?<body>(?<name>[\w-]+)\.(?<endMs>\d{1,16}))\.(?<signature>[\w-]+)$/u;

/** A user, and the secret that its token was checked against. */
class TokenIdentity implements AuthIdentity {
  readonly kind: string = "scram";
  readonly name: string;
  readonly #secret: ScramSecret;

  constructor(name: string, secret: ScramSecret) {
    this.name = name;
    this.#secret = secret;
  }

  hasSecret(secret: ScramSecret | null): boolean {
    return secret === this.#secret || secret?.storedKey.equals(this.#secret.storedKey) === true;
  }
}

/**
 * Signed login tokens that every node accepts. A token is valid until it expires or the user's
 * password changes. Forging one requires both the cluster metadata and the users file.
 */
export class LoginTokens {
  readonly #client: () => RaftClient;
  readonly #secretOf: (user: string) => ScramSecret | null;
  readonly #stores: LocalStores | undefined;
  /** The cluster's time, because one node issues a token and another one checks it. */
  readonly #timeMs: () => number;
  /** The extended expiry of tokens, earliest first. */
  readonly #renewed = new Map<string, number>();
  readonly #key = new SharedReading(() => this.#readKey());

  constructor(
    client: () => RaftClient,
    secretOf: (user: string) => ScramSecret | null,
    stores?: LocalStores,
    timeMs: () => number = () => Date.now(),
  ) {
    this.#timeMs = timeMs;
    this.#stores = stores;
    this.#client = client;
    this.#secretOf = secretOf;
  }

  /** Returns null if the user no longer exists. */
  async make(user: string): Promise<string | null> {
    const secret = this.#secretOf(user);
    const body = `${Buffer.from(user).toString("base64url")}.${this.#timeMs() + GOOD_FOR_MS}`;
    return secret === null ? null : `${body}.${sign(await this.#key.get(), secret, body)}`;
  }

  /** Returns null for an invalid or expired token, and renews any other. A token that `isInUse` has not expired. */
  async find(token: string, isInUse: boolean = false): Promise<AuthIdentity | null> {
    const {
      body = "",
      name: written = "",
      endMs,
      signature = "",
    } = TOKEN.exec(token)?.groups ?? {};
    const name = Buffer.from(written, "base64url").toString();
    const secret = this.#secretOf(name);
    const leftMs = (this.#renewed.get(token) ?? Number(endMs)) - this.#timeMs();
    if (secret === null || !(isInUse || leftMs > 0)) {
      return null;
    }
    const expected = Buffer.from(sign(await this.#key.get(), secret, body));
    const given = Buffer.from(signature);
    const isGood = given.length === expected.length && timingSafeEqual(given, expected);
    if (isGood && leftMs < GOOD_FOR_MS - RENEWAL_MS) {
      this.#renew(token);
    }
    return isGood ? new TokenIdentity(name, secret) : null;
  }

  /** Whether the identity came from `find`, and its user or password is gone since. */
  isRevoked(identity: AuthIdentity): boolean {
    return identity instanceof TokenIdentity && !identity.hasSecret(this.#secretOf(identity.name));
  }

  #renew(token: string): void {
    const renewed = this.#renewed;
    renewed.delete(token);
    for (const [oldest, endMs] of renewed) {
      if (endMs > this.#timeMs() && renewed.size < MAX_RENEWED) {
        break;
      }
      renewed.delete(oldest);
    }
    renewed.set(token, this.#timeMs() + GOOD_FOR_MS);
  }

  /** Creates the key on the first login. */
  async #readKey(): Promise<Buffer> {
    // Serializable reads must work without a quorum.
    const local = this.#stores?.etcdValue(METADATA_KEY) ?? null;
    if (local !== null) {
      return local;
    }
    const directory = new KvClient(this.#client(), { groupId: CONFIG_GROUP_ID, tree: "directory" });
    const node = await directory.get(METADATA_KEY);
    if (node?.kind === "value") {
      return node.value;
    }
    const key = randomBytes(KEY_BYTES);
    const { isSwapped } = await directory.cas(METADATA_KEY, { revision: 0 }, key);
    // Another node was faster.
    return isSwapped ? key : this.#readKey();
  }
}

function sign(key: Buffer, { storedKey }: ScramSecret, body: string): string {
  return createHmac("sha256", key).update(storedKey).update(body).digest("base64url");
}
