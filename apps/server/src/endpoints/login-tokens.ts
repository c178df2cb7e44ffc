// Hot path while logins are on: `find`, per request of a client of etcd.
import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import type { RaftClient } from "@dt/raft";
import type { AuthIdentity, ScramSecret } from "@dt/rpc";

/** Where the directory of the cluster keeps what tokens are signed with. */
const PLACE = "etcd/tokens";
const KEY_BYTES = 32;
/** Clients log in again when a token has ended. */
const GOOD_FOR_MS = 3_600_000;

const TOKEN = /^(?<body>(?<name>[\w-]+)\.(?<endMs>\d{1,16}))\.(?<signature>[\w-]+)$/u;

/**
 * Tokens that stand for a user, that every node understands, and that none has to keep. One is good until it ends, or until the
 * password of the user changes: whoever forges one needs the directory of the cluster as well as the file with the users.
 */
export class LoginTokens {
  readonly #client: () => RaftClient;
  readonly #secretOf: (user: string) => ScramSecret | null;
  #key: Promise<Buffer> | null = null;

  constructor(client: () => RaftClient, secretOf: (user: string) => ScramSecret | null) {
    this.#client = client;
    this.#secretOf = secretOf;
  }

  /** Null for a user who is gone. */
  async make(user: string): Promise<string | null> {
    const secret = this.#secretOf(user);
    const body = `${Buffer.from(user).toString("base64url")}.${Date.now() + GOOD_FOR_MS}`;
    return secret === null ? null : `${body}.${sign(await this.#findKey(), secret, body)}`;
  }

  /** Null for a token that is not good, or not any more. */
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

  /** It is made for the first login. */
  async #readKey(): Promise<Buffer> {
    const directory = new KvClient(this.#client(), { groupId: CONFIG_GROUP_ID, tree: "directory" });
    const node = await directory.get(PLACE);
    if (node?.kind === "value") {
      return node.value;
    }
    const key = randomBytes(KEY_BYTES);
    const { isSwapped } = await directory.cas(PLACE, { revision: 0 }, key);
    // Another node was faster.
    return isSwapped ? key : this.#readKey();
  }
}

function sign(key: Buffer, { storedKey }: ScramSecret, body: string): string {
  return createHmac("sha256", key).update(storedKey).update(body).digest("base64url");
}
