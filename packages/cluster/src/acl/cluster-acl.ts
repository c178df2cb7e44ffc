import { decodeMessage, encodeMessage, type ByteWriter, type MessageCodec } from "@dt/codec";
import type { RaftClient } from "@dt/raft";
import type { RpcError } from "@dt/rpc";
import { ACL_COMMANDS } from "../commands.ts";
import { ServerError } from "../errors.ts";
import {
  RightsDefinition,
  type CanIReply,
  type RightsBook,
  type RightsChange,
  type RightsChanged,
  type RoleChange,
} from "../gen/rights.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import type { Permission } from "./acl-entry.ts";

/** The group of a tree, or all topics. */
export type Space = number | "topics";

export interface Question {
  readonly right: Permission;
  readonly key: string;
  /** The tree that the key is in, or `topics` for the name of a topic. Default: the configuration tree. */
  readonly of?: Space | undefined;
  /** As `kind:name`. Default: the caller. Administrators may ask about other users. */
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
 * Manages the ACL of a cluster. Users log in as each node is configured. The ACL gives them roles, and gives roles
 * permissions on key prefixes. Changes apply without a restart. Rejects with DT_SERVER_RIGHTS_DENIED, with
 * DT_SERVER_RIGHTS_INVALID, and as calls of `RaftClient` do.
 */
export class ClusterAcl {
  readonly #raft: RaftClient;

  constructor(raft: RaftClient) {
    this.#raft = raft;
  }

  /** Before it is on, everybody who logs in may read and write everything. */
  turn(isOn: boolean): Promise<number> {
    return this.#change({ turn: { isOn } });
  }

  /** Gives a role a permission on a key and everything below it. It replaces the role's permission on the same key. */
  grant(
    role: string,
    right: Permission,
    prefix: string,
    of: Space = CONFIG_GROUP_ID,
  ): Promise<number> {
    return this.#changeRole({ name: role, grant: { right, prefix, ...requestOf(of) } });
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

  revoke(role: string, prefix: string, of: Space = CONFIG_GROUP_ID): Promise<number> {
    return this.#changeRole({ name: role, grant: { right: "", prefix, ...requestOf(of) } });
  }

  /** Gives roles to a user, or takes them. */
  assign(
    user: string,
    addedRoles: readonly string[],
    removedRoles: readonly string[] = [],
  ): Promise<number> {
    const change = { addedRoles: [...addedRoles], removedRoles: [...removedRoles] };
    return this.#change({ user: { name: user, ...change } });
  }

  /**
   * Limits the number of values below a key, and the bytes of these values and their keys. Without limits, the quota is
   * removed. Stored data stays, and writes that add nothing are still accepted.
   */
  limit(
    prefix: string,
    { maxKeys = 0, maxBytes = 0, groupId = CONFIG_GROUP_ID }: QuotaLimits,
  ): Promise<number> {
    return this.#change({ quota: { prefix, groupId, maxKeys, maxBytes } });
  }

  /** Everything there is. */
  show(): Promise<RightsBook> {
    return this.#call<RightsBook>("show", {}, true);
  }

  canI({ right, key, of = CONFIG_GROUP_ID, user = "" }: Question): Promise<CanIReply> {
    return this.#call<CanIReply>("canI", { right, key, user, ...requestOf(of) }, true);
  }

  #changeRole(role: Omit<RoleChange, "isRemoved"> & Partial<RoleChange>): Promise<number> {
    return this.#change({ role: { isRemoved: false, ...role } });
  }

  async #change(change: Partial<RightsChange>): Promise<number> {
    const none = { turn: undefined, role: undefined, user: undefined, quota: undefined };
    const request: RightsChange = { ...none, ...change };
    return (await this.#call<RightsChanged>("change", request, false)).revision;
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
