import type { Socket } from "node:net";
import type { Caller } from "@dt/cluster/internal";
import {
  EtcdError,
  GrpcStatus,
  type EtcdAccess,
  type EtcdRoles,
  type EtcdCaller,
  type EtcdPermission,
} from "@dt/kv-etcd";
import type { RaftClient } from "@dt/raft";
import type { AuthIdentity } from "@dt/rpc";
import { isPrivate } from "../security/client-logins.ts";
import type { LocalStores } from "../stores/local-stores.ts";
import type { ClientAccess } from "./client-access.ts";
import type { EtcdGroup } from "./etcd-group.ts";
import { ClusterRoles } from "./etcd-roles.ts";
import { LoginTokens } from "./login-tokens.ts";

/** Authenticates and authorizes etcd clients, whose keys are in a separate group. */
export class EtcdLogins implements EtcdAccess {
  readonly onChange: Set<() => void>;
  readonly roles: EtcdRoles;
  readonly #access: ClientAccess;
  readonly #tokens: LoginTokens;
  /** As on the native port, a certificate is examined once per connection. */
  readonly #identities = new WeakMap<Socket, Promise<AuthIdentity | null>>();
  readonly #groupId: () => number;

  constructor(
    access: ClientAccess,
    client: (caller?: EtcdCaller) => RaftClient,
    group: EtcdGroup,
    stores?: LocalStores,
    timeMs?: () => number,
  ) {
    this.onChange = access.guard.onChange;
    this.#access = access;
    this.#tokens = new LoginTokens(client, (user) => access.secretOf(user), stores, timeMs);
    this.roles = new ClusterRoles(access, client, () => group.find());
    this.#groupId = () => group.groupId;
  }

  get isOn(): boolean {
    return this.#access.logins.areNeeded;
  }

  identify(socket: Socket): Promise<AuthIdentity | null> {
    let identity = this.#identities.get(socket);
    if (identity === undefined) {
      identity = this.#access.identify(socket);
      this.#identities.set(socket, identity);
    }
    return identity;
  }

  async logIn(socket: Socket, user: string, password: string): Promise<string | null> {
    if (!isPrivate(socket)) {
      const message = "etcdserver: passwords are only accepted over TLS";
      throw new EtcdError(GrpcStatus.precondition, message);
    }
    const identity = await this.#access.logins.byPassword(socket, user, password);
    return identity === null ? null : this.#tokens.make(identity.name);
  }

  findToken(token: string, isInUse?: boolean): Promise<AuthIdentity | null> {
    return this.#tokens.find(token, isInUse);
  }

  whenCurrent(caller: Caller, isStale: boolean): Promise<void> | null {
    return this.#access.guard.whenCurrent(caller, isStale);
  }

  shows({ identity }: Caller, key: string): boolean {
    const { guard } = this.#access;
    return !guard.isOn || guard.permits(identity, "read", this.#groupId(), key, false);
  }

  allows(caller: Caller, right: EtcdPermission, key: string, isPrefix: boolean): boolean {
    const { guard } = this.#access;
    if (this.#tokens.isRevoked(caller.identity)) {
      return false;
    }
    if (right === "admin") {
      return this.#access.administrates(caller, key, this.#groupId());
    }
    return !guard.isOn || guard.allowsCaller(caller, right, this.#groupId(), key, isPrefix);
  }
}
