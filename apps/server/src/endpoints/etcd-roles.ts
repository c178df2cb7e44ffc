import { ClusterAcl, ServerError } from "@dt/cluster";
import {
  EtcdError,
  GrpcStatus,
  type EtcdCaller,
  type EtcdRole,
  type EtcdRoles,
  type EtcdUser,
} from "@dt/kv-etcd";
import type { RaftClient } from "@dt/raft";
import type { ClientAccess } from "./client-access.ts";

/** Identity prefix of users who log in with a password. */
const KIND = "scram:";

/** The cluster's roles, restricted to the etcd store. Changes use the node's identity. */
export class ClusterRoles implements EtcdRoles {
  readonly #access: ClientAccess;
  readonly #client: (caller?: EtcdCaller) => RaftClient;
  readonly #groupId: () => Promise<number>;

  constructor(
    access: ClientAccess,
    client: (caller?: EtcdCaller) => RaftClient,
    groupId: () => Promise<number>,
  ) {
    this.#access = access;
    this.#client = client;
    this.#groupId = groupId;
  }

  changedBy(caller: EtcdCaller): EtcdRoles {
    return new ClusterRoles(this.#access, () => this.#client(caller), this.#groupId);
  }

  async users(): Promise<readonly EtcdUser[]> {
    const { users } = await this.#acl().show();
    return this.#access.userNames.map((name) => ({
      name,
      roles: users.find((user) => user.name === `${KIND}${name}`)?.roles ?? [],
    }));
  }

  async all(): Promise<readonly EtcdRole[]> {
    const groupId = await this.#groupId();
    const { roles } = await this.#acl().show();
    return roles.map(({ name, grants }) => ({
      name,
      grants: grants
        .filter((grant) => grant.groupId === groupId)
        .map((grant) => ({ ...grant, right: grant.right === "read" ? "read" : "write" })),
    }));
  }

  async add(name: string): Promise<void> {
    await this.#acl().addRole(name).catch(toEtcdError);
  }

  async remove(name: string): Promise<void> {
    await this.#acl().removeRole(name).catch(toEtcdError);
  }

  async grant(role: string, right: "read" | "write", prefix: string): Promise<void> {
    await this.#acl()
      .grant(role, right, prefix || "/", await this.#groupId())
      .catch(toEtcdError);
  }

  async revoke(role: string, prefix: string): Promise<void> {
    await this.#acl()
      .revoke(role, prefix, await this.#groupId())
      .catch(toEtcdError);
  }

  async setBytePrefix(role: string, right: "read" | "write" | null, prefix: string): Promise<void> {
    await this.#acl()
      .setBytePrefix(role, right, prefix, await this.#groupId())
      .catch((error: unknown) => toEtcdError(error, GrpcStatus.unimplemented));
  }

  async assign(user: string, added: readonly string[], removed: readonly string[]): Promise<void> {
    await this.#acl().assign(`${KIND}${user}`, added, removed).catch(toEtcdError);
  }

  #acl(): ClusterAcl {
    return new ClusterAcl(this.#client());
  }
}

function toEtcdError(error: unknown, status: GrpcStatus = GrpcStatus.invalid): never {
  if (error instanceof ServerError && error.code === "DT_SERVER_RIGHTS_INVALID") {
    throw new EtcdError(status, `etcdserver: ${error.message}`, { cause: error });
  }
  throw error;
}
