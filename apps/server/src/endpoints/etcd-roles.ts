import { ClusterAcl, ServerError } from "@dt/cluster";
import { EtcdError, GrpcStatus, type EtcdRole, type EtcdRoles, type EtcdUser } from "@dt/kv-etcd";
import type { RaftClient } from "@dt/raft";
import type { ClientAccess } from "./client-access.ts";

/** Identity prefix of users who log in with a password. */
const KIND = "scram:";

/** The cluster's roles, restricted to the etcd store. Changes use the node's identity. */
export class ClusterRoles implements EtcdRoles {
  readonly #access: ClientAccess;
  readonly #client: () => RaftClient;
  readonly #groupId: () => Promise<number>;

  constructor(access: ClientAccess, client: () => RaftClient, groupId: () => Promise<number>) {
    this.#access = access;
    this.#client = client;
    this.#groupId = groupId;
  }

  async users(): Promise<readonly EtcdUser[]> {
    const { users } = await this.#rights.show();
    return this.#access.userNames.map((name) => ({
      name,
      roles: users.find((user) => user.name === `${KIND}${name}`)?.roles ?? [],
    }));
  }

  async all(): Promise<readonly EtcdRole[]> {
    const groupId = await this.#groupId();
    const { roles } = await this.#rights.show();
    return roles.map(({ name, grants }) => ({
      name,
      grants: grants
        .filter((grant) => grant.groupId === groupId)
        .map(({ right, prefix }) => ({ right: right === "read" ? "read" : "write", prefix })),
    }));
  }

  async add(name: string): Promise<void> {
    await this.#rights.addRole(name).catch(refuse);
  }

  async remove(name: string): Promise<void> {
    await this.#rights.removeRole(name).catch(refuse);
  }

  async grant(role: string, right: "read" | "write", prefix: string): Promise<void> {
    await this.#rights.grant(role, right, prefix, await this.#groupId()).catch(refuse);
  }

  async revoke(role: string, prefix: string): Promise<void> {
    await this.#rights.revoke(role, prefix, await this.#groupId()).catch(refuse);
  }

  async assign(user: string, added: readonly string[], removed: readonly string[]): Promise<void> {
    await this.#rights.assign(`${KIND}${user}`, added, removed).catch(refuse);
  }

  get #rights(): ClusterAcl {
    return new ClusterAcl(this.#client());
  }
}

function refuse(error: unknown): never {
  if (error instanceof ServerError && error.code === "DT_SERVER_RIGHTS_INVALID") {
    throw new EtcdError(GrpcStatus.invalid, `etcdserver: ${error.message}`, { cause: error });
  }
  throw error;
}
