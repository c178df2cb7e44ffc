// Hot path while authentication is on: `find`, per etcd request.
import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import type { RaftClient } from "@dt/raft";
import type { AuthIdentity, ScramSecret } from "@dt/rpc";

/** The cluster metadata key that holds the token signing key. */
const METADATA_KEY = "etcd/tokens";
const KEY_BYTES = 32;
/** Token lifetime. Clients log in again when a token expires. */
const GOOD_FOR_MS = 3_600_000;

const TOKEN = /^(?<body>(?<name>[\w-]+)\.(?<endMs>\d{1,16}))\.(?<signature>[\w-]+)$/u;

/**
 * Stateless login tokens that every node accepts. A token is valid until it expires or the user's
 * password changes. Forging one requires both the cluster metadata and the users file.
 */
export class LoginTokens {
  readonly #client: () => RaftClient;
  readonly #secretOf: (user: string) => ScramSecret | null;
  #key: Promise<Buffer> | null = null;

  constructor(client: () => RaftClient, secretOf: (user: string) => ScramSecret | null) {
    this.#client = client;
    this.#secretOf = secretOf;
  }

  /** Returns null if the user no longer exists. */
  async make(user: string): Promise<string | null> {
    const secret = this.#secretOf(user);
    const body = `${Buffer.from(user).toString("base64url")}.${Date.now() + GOOD_FOR_MS}`;
    return secret === null ? null : `${body}.${sign(await this.#findKey(), secret, body)}`;
  }

  /** Returns null for an invalid or expired token. */
  async find(token: string): Promise<AuthIdentity | null> {
    const {
      body = "",
      name: written = "",
      endMs,
      signature = "",
    } = TOKEN.exec(token)?.groups ?? {};
    const name = Buffer.from(written, "base64url").toString();
    const secret = this.#secretOf(name);
    if (secret === null || !(Number(endMs) > Date.now())) {
      return null;
    }
    const expected = Buffer.from(sign(await this.#findKey(), secret, body));
    const given = Buffer.from(signature);
    const isGood = given.length === expected.length && timingSafeEqual(given, expected);
    return isGood ? { kind: "scram", name } : null;
  }

  async #findKey(): Promise<Buffer> {
    this.#key ??= this.#readKey();
    try {
      return await this.#key;
    } catch (error) {
      this.#key = null;
      throw error;
    }
  }

  /** Creates the key on the first login. */
  async #readKey(): Promise<Buffer> {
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
