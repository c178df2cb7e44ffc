import type { Socket } from "node:net";
import {
  TOPIC_SPACE,
  nameOf,
  type DenialLog,
  type Caller,
  type AclGuard,
} from "@dt/cluster/internal";
import type { KafkaAccess } from "@dt/mq-kafka";
import type { AuthIdentity, ScramSecret, ServerMechanism, ServerTls } from "@dt/rpc";
import { ClientLogins, isPrivate } from "../security/client-logins.ts";
import type { Security } from "../security/security.ts";

const MAX_LOGGED_NAME = 128;

/** Authenticates and authorizes Kafka and etcd clients by the same rules as the native port. */
export class ClientAccess implements KafkaAccess {
  readonly logins: ClientLogins;
  readonly guard: AclGuard;
  readonly #security: Security;
  readonly #denials: DenialLog;

  constructor(security: Security, guard: AclGuard, denials: DenialLog) {
    this.logins = new ClientLogins(() => security.loginOptions);
    this.#security = security;
    this.guard = guard;
    this.#denials = denials;
  }

  /** Undefined if the node does not use TLS. */
  get tls(): ServerTls | undefined {
    return this.#security.loginOptions.tls;
  }

  /** The users who log in with a password. */
  get userNames(): readonly string[] {
    return this.#security.userNames;
  }

  /** Returns a user's SCRAM secret, or null for an unknown user. */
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

  /** A throttled login waits, and then throws, which closes the connection. Most Kafka clients retry that, but none retries a rejection. */
  mechanisms(socket: Socket): readonly ServerMechanism[] {
    const scram = this.logins.scram();
    const offered =
      scram === null ? [] : [scram, ...(isPrivate(socket) ? [plainMechanism(this.logins)] : [])];
    return offered.map((mechanism) => this.#security.openLogins.track(mechanism));
  }

  whenCurrent(caller: Caller, isStale: boolean = false): Promise<void> | null {
    return this.guard.whenCurrent(caller, isStale);
  }

  allows(caller: Caller, right: "read" | "write" | "admin", topic: string): boolean {
    return right === "admin"
      ? this.administrates(caller, topic, TOPIC_SPACE)
      : this.guard.allowsTopic(caller, right, topic);
  }

  shows({ identity }: Caller, topic: string): boolean {
    return !this.guard.isOn || this.guard.permits(identity, "read", TOPIC_SPACE, topic, false);
  }

  mayCreate(caller: Caller, topic: string): boolean {
    return (
      this.#security.isAdmin(caller.identity) ||
      this.guard.allowsCaller(caller, "create", TOPIC_SPACE, topic, false)
    );
  }

  /** The admin permission on the topic suffices, as on the native port. Kafka Streams trims the topics that it creates. */
  mayTrim(caller: Caller, topic: string): boolean {
    return (
      this.guard.permits(caller.identity, "create", TOPIC_SPACE, topic, false) ||
      this.guard.allowsTopic(caller, "admin", topic)
    );
  }

  /** Whether the caller is an administrator. Logs a denial. */
  administrates({ identity, address }: Caller, key: string, groupId: number): boolean {
    const isAllowed = this.#security.isAdmin(identity);
    if (!isAllowed) {
      this.#denials.note({ user: nameOf(identity), right: "admin", key, groupId, address });
    }
    return isAllowed;
  }
}

/** SASL PLAIN (RFC 4616). Only offered on TLS and loopback connections. */
function plainMechanism(logins: ClientLogins): ServerMechanism {
  return {
    name: "PLAIN",
    start: ({ socket }) => ({
      step: async (data) => {
        const [actsAs = "", user = "", password = "", ...more] = data.toString("utf8").split("\0");
        if (more.length > 0 || (actsAs !== "" && actsAs !== user)) {
          return {
            kind: "reject",
            reason: "malformed message, or an attempt to act as another user",
          };
        }
        const identity = await logins.delayed(socket, user, () =>
          logins.byPassword(socket, user, password),
        );
        return identity === null
          ? {
              kind: "reject",
              reason: `wrong password for "${user.slice(0, MAX_LOGGED_NAME)}", or no such user`,
            }
          : { kind: "accept", identity, data: Buffer.alloc(0) };
      },
    }),
  };
}
