import { createHash } from "node:crypto";
import type { Socket } from "node:net";
import type { AuthIdentity, ServerMechanism } from "@dt/rpc";
import type { Contents } from "./read-contents.ts";

type Credentials = Pick<Contents, "users" | "tokens">;
/** Whether the password or token of one login is among the credentials. */
type IsListed = (credentials: Credentials) => boolean;

/** The connections that have logged in with a password or a token, so that a reload can end those that it revokes. */
export class OpenLogins {
  readonly #current: () => Credentials;
  readonly #isMember: (identity: AuthIdentity) => boolean;
  readonly #open = new Map<Socket, IsListed>();

  /** The connections of members stay open, because a node keeps its own password or token until it restarts. */
  constructor(current: () => Credentials, isMember: (identity: AuthIdentity) => boolean) {
    this.#current = current;
    this.#isMember = isMember;
  }

  /** Returns a mechanism that records its logins. It must belong to a protocol in which a login lasts as long as its connection. */
  track(mechanism: ServerMechanism): ServerMechanism {
    return {
      ...mechanism,
      start: (context) => {
        const before = this.#current();
        const exchange = mechanism.start(context);
        return {
          get user(): string | null {
            return exchange.user as string | null;
          },
          step: async (data) => {
            // The buffer is valid only during the call.
            const token =
              mechanism.name === "TOKEN" ? createHash("sha256").update(data).digest("hex") : "";
            const step = await exchange.step(data);
            if (step.kind !== "accept" || this.#isMember(step.identity)) {
              return step;
            }
            const isListed = listingOf(step.identity, token, before);
            if (!isListed(this.#current())) {
              return { kind: "reject", reason: "the credentials changed during the login" };
            }
            this.#add(context.socket, isListed);
            return step;
          },
        };
      },
    };
  }

  /** Closes the connections whose password or token is gone or has changed. */
  closeRevoked(): void {
    const credentials = this.#current();
    for (const [socket, isListed] of this.#open) {
      if (!isListed(credentials)) {
        socket.destroy();
      }
    }
  }

  #add(socket: Socket, isListed: IsListed): void {
    if (!socket.destroyed) {
      this.#open.set(socket, isListed);
      socket.once("close", () => this.#open.delete(socket));
    }
  }
}

function listingOf({ kind, name }: AuthIdentity, digest: string, before: Credentials): IsListed {
  if (kind === "token") {
    return ({ tokens }) => tokens.some((each) => each.name === name && each.sha256 === digest);
  }
  const key = before.users.get(name)?.storedKey;
  return ({ users }) => key !== undefined && users.get(name)?.storedKey.equals(key) === true;
}
