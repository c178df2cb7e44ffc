import { decodeMessage, encodeMessage, type ByteWriter, type MessageCodec } from "@dt/codec";
import type { RaftClient } from "@dt/raft";
import { nameCommands } from "@dt/raft/internal";
import type { RpcError } from "@dt/rpc";
import { ACL_COMMANDS } from "../commands.ts";
import { ServerError } from "../errors.ts";
import {
  RightsDefinition,
  type CanIReply,
  type RightsBook,
  type AclChangeRequest,
  type AclChanged,
  type RoleChange,
} from "../gen/rights.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import type { Permission } from "./acl-entry.ts";

nameCommands("acl", ACL_COMMANDS);

/** The scope of a permission: the group id of a tree, or `topics`. */
export type Space = number | "topics";

/** The permission that `ClusterAcl.canI` checks. */
export interface Question {
  readonly right: Permission;
  readonly key: string;
  /** The tree that contains the key, or `topics` if `key` is a topic name. Default: the configuration tree. */
  readonly of?: Space | undefined;
  /** The user, as `kind:name`. Default: the caller. Only administrators may query other users. */
  readonly user?: string | undefined;
}

export interface QuotaLimits {
  readonly maxKeys?: number | undefined;
  readonly maxBytes?: number | undefined;
  /** Default: the configuration tree. */
  readonly groupId?: number | undefined;
}

type Method = keyof typeof ACL_COMMANDS;

/**
 * Manages the ACL of a cluster. The ACL assigns roles to users, and permissions on key prefixes to
 * roles. Authentication is configured on each node. Changes apply without a restart.
 *
 * Methods reject with DT_SERVER_RIGHTS_DENIED, DT_SERVER_RIGHTS_INVALID or the errors of `RaftClient`.
 * A change resolves with the revision of the cluster metadata, or 0 if nothing changed.
 */
export class ClusterAcl {
  readonly #raft: RaftClient;

  constructor(raft: RaftClient) {
    this.#raft = raft;
  }

  /**
   * Enables or disables access control. While it is disabled, every authenticated user may read and write everything.
   */
  turn(isOn: boolean): Promise<number> {
    return this.#change({ turn: { isOn } });
  }

  /**
   * Grants a role a permission on a key and everything below it, or with `/` on all keys. Replaces the role's permission on
   * the same key. Rejects an empty prefix with DT_SERVER_RIGHTS_INVALID.
   */
  async grant(
    role: string,
    right: Permission,
    prefix: string,
    of: Space = CONFIG_GROUP_ID,
  ): Promise<number> {
    if (!prefix) {
      const reason = 'the prefix is empty; pass "/" for all keys or topics';
      throw new ServerError({ code: "DT_SERVER_RIGHTS_INVALID", reason });
    }
    return this.#changeRole({ name: role, grant: { right, prefix, ...requestOf(of) } });
  }

  /**
   * Sets a role's permission on every key of a flat store that starts with an ASCII prefix. A leading slash is part of
   * the prefix. Null revokes the permission. Only administrators may call this.
   */
  setBytePrefix(
    role: string,
    right: "read" | "write" | null,
    prefix: string,
    groupId: number,
  ): Promise<number> {
    const grant = { right: right ?? "", prefix, ...requestOf(groupId) };
    return this.#change({ bytePrefix: { name: role, grant, isRemoved: false } });
  }

  /** Creates a role without permissions. */
  addRole(name: string): Promise<number> {
    return this.#changeRole({ name, grant: undefined });
  }

  /** Removes a role from all users and deletes it. Does nothing for an unknown role. */
  async removeRole(name: string): Promise<number> {
    const { users } = await this.show();
    for (const user of users.filter(({ roles }) => roles.includes(name))) {
      await this.assign(user.name, [], [name]);
    }
    return this.#changeRole({ name, grant: undefined, isRemoved: true });
  }

  /** Removes a role's permission on exactly this prefix. */
  revoke(role: string, prefix: string, of: Space = CONFIG_GROUP_ID): Promise<number> {
    return this.#changeRole({ name: role, grant: { right: "", prefix, ...requestOf(of) } });
  }

  /** Adds roles to a user and removes roles from it. */
  assign(
    user: string,
    addedRoles: readonly string[],
    removedRoles: readonly string[] = [],
  ): Promise<number> {
    const change = { addedRoles: [...addedRoles], removedRoles: [...removedRoles] };
    return this.#change({ user: { name: user, ...change } });
  }

  /**
   * Sets a quota on the number of values below a key, and on the total bytes of these values and their keys. Passing
   * no limits removes the quota. Existing data is kept, and writes that add nothing are still accepted.
   */
  limit(
    prefix: string,
    { maxKeys = 0, maxBytes = 0, groupId = CONFIG_GROUP_ID }: QuotaLimits,
  ): Promise<number> {
    return this.#change({ quota: { prefix, groupId, maxKeys, maxBytes } });
  }

  /** Returns the whole ACL: whether it is enabled, and all roles, users and quotas. */
  show(): Promise<RightsBook> {
    return this.#call<RightsBook>("show", {}, true);
  }

  /** Checks whether a user has a permission, and explains the result. */
  canI({ right, key, of = CONFIG_GROUP_ID, user = "" }: Question): Promise<CanIReply> {
    return this.#call<CanIReply>("canI", { right, key, user, ...requestOf(of) }, true);
  }

  #changeRole(role: Omit<RoleChange, "isRemoved"> & Partial<RoleChange>): Promise<number> {
    return this.#change({ role: { isRemoved: false, ...role } });
  }

  async #change(change: Partial<AclChangeRequest>): Promise<number> {
    const none = { turn: undefined, role: undefined, user: undefined, quota: undefined };
    const request: AclChangeRequest = { ...none, bytePrefix: undefined, ...change };
    return (await this.#call<AclChanged>("change", request, false)).revision;
  }

  #call<T>(name: Method, request: object, idempotent: boolean): Promise<T> {
    const { requestType, responseType } = RightsDefinition.methods[name];
    return this.#raft.call(
      ACL_COMMANDS[name],
      CONFIG_GROUP_ID,
      (writer: ByteWriter, message: unknown) =>
        encodeMessage(writer, requestType as MessageCodec<unknown>, message),
      request,
      (body, start, end) =>
        decodeMessage(responseType as unknown as MessageCodec<T>, body, start, end),
      { idempotent, toError },
    );
  }
}

function requestOf(of: Space): { readonly groupId: number; readonly isTopic: boolean } {
  return of === "topics" ? { groupId: 0, isTopic: true } : { groupId: of, isTopic: false };
}

/** Converts a rejection by the service to a `ServerError`. */
function toError(error: RpcError): Error {
  const { fault } = error;
  if (fault.code === "DT_RPC_REMOTE") {
    const { remoteCode: code, remoteMessage: reason } = fault;
    if (code === "DT_SERVER_RIGHTS_DENIED" || code === "DT_SERVER_RIGHTS_INVALID") {
      return new ServerError({ code, reason }, { cause: error });
    }
  }
  return error;
}
