import type { Socket } from "node:net";
import type { Permission } from "@dt/cluster";
import {
  TOPIC_SPACE,
  nameOf,
  type DenialLog,
  type Caller,
  type AclGuard,
} from "@dt/cluster/internal";
import type { KafkaAccess } from "@dt/mq-kafka";
import type { AuthIdentity, ScramSecret, ServerMechanism, ServerTls } from "@dt/rpc";
import { ClientLogins, isPrivate, LoginRejection } from "../security/client-logins.ts";
import type { Security } from "../security/security.ts";

/** Who clients of other software are, and what they may do: the same as at the node's own port. */
export class ClientAccess implements KafkaAccess {
  readonly logins: ClientLogins;
  readonly guard: AclGuard;
  readonly #security: Security;
  readonly #denials: DenialLog;

  constructor(security: Security, guard: AclGuard, denials: DenialLog) {
    this.logins = new ClientLogins(() => security.serverOptions);
    this.#security = security;
    this.guard = guard;
    this.#denials = denials;
  }

  /** Undefined where the ports of this node speak without. */
  get tls(): ServerTls | undefined {
    return this.#security.serverOptions.tls;
  }

  /** Of those who log in by password. */
  get userNames(): readonly string[] {
    return this.#security.userNames;
  }

  /** What the password of a user is checked with; null for somebody who is not known. */
  secretOf(user: string): ScramSecret | null {
    return this.#security.secretOf(user);
  }

  get hasRights(): boolean {
    return this.guard.isOn;
  }

  async identify(socket: Socket): Promise<AuthIdentity | null> {
    if (this.logins.lacksCertificate(socket)) {
      throw new Error(`${socket.remoteAddress} has no client certificate that this node trusts`);
    }
    return this.logins.withoutLogin(socket);
  }

  mechanisms(socket: Socket): readonly ServerMechanism[] {
    const scram = this.logins.scram();
    return scram === null
      ? []
      : [scram, ...(isPrivate(socket) ? [plainMechanism(this.logins)] : [])];
  }

  allows(caller: Caller, right: Permission, topic: string): boolean {
    return right === "admin"
      ? this.administrates(caller, topic, TOPIC_SPACE)
      : this.guard.allowsTopic(caller, right, topic);
  }

  /** The right to a topic is enough, as at the node's own port. */
  mayTrim(caller: Caller, topic: string): boolean {
    return this.guard.allowsTopic(caller, "admin", topic);
  }

  /** Whether somebody may change what there is. What is denied is written down. */
  administrates({ identity, address }: Caller, key: string, groupId: number): boolean {
    const isAllowed = this.#security.isAdmin(identity);
    if (!isAllowed) {
      this.#denials.note({ user: nameOf(identity), right: "admin", key, groupId, address });
    }
    return isAllowed;
  }
}

/** Name and password in one message (RFC 4616). Only for connections that nobody else can read. */
function plainMechanism(logins: ClientLogins): ServerMechanism {
  return {
    name: "PLAIN",
    start: ({ socket }) => ({
      step: async (data) => {
        const [actsAs = "", user = "", password = "", ...more] = data.toString("utf8").split("\0");
        if (more.length > 0 || (actsAs !== "" && actsAs !== user)) {
          return { kind: "reject", reason: "a malformed message, or one in the name of another" };
        }
        try {
          const identity = await logins.byPassword(socket, user, password);
          return identity === null
            ? { kind: "reject", reason: `wrong password of "${user}", or no such user` }
            : { kind: "accept", identity, data: Buffer.alloc(0) };
        } catch (error) {
          if (error instanceof LoginRejection) {
            return { kind: "reject", reason: `${error.message} of "${user}"` };
          }
          throw error;
        }
      },
    }),
  };
}
