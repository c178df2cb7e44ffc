import type { IncomingMessage } from "node:http";
import { CONFIG_GROUP_ID, type OpenNode, type Permission } from "@dt/cluster";
import {
  nameOf,
  TOPIC_SPACE,
  type AuditEvent,
  type FreshAcl,
  type Caller,
} from "@dt/cluster/internal";
import type { AuthIdentity } from "@dt/rpc";
import { HttpError } from "../http-error.ts";
import type { Login } from "./session-login.ts";

type AuditedNode = Pick<OpenNode, "audited">;

/** An authenticated caller and the ACL that applies to it. The methods filter what a page shows, and log no denials. */
export class Admitted {
  readonly caller: Caller;
  readonly acl: FreshAcl;
  readonly #node: AuditedNode;

  constructor(caller: Caller, acl: FreshAcl, node: AuditedNode) {
    this.#node = node;
    this.caller = caller;
    this.acl = acl;
  }

  /** Adds an action to the audit trail, if the commands that it consists of leave no record. */
  record(event: AuditEvent): void {
    this.#node.audited.record(this.caller, event);
  }

  may(
    right: Permission,
    key: string,
    groupId: number = CONFIG_GROUP_ID,
    isPrefix: boolean = false,
  ): boolean {
    const { guard } = this.acl;
    return !guard.isOn || guard.permits(this.caller.identity, right, groupId, key, isPrefix);
  }

  mayReadTopic(topic: string): boolean {
    return this.may("read", topic, TOPIC_SPACE);
  }

  /** Returns the outermost keys of a tree that the caller may read, sorted. "" stands for the whole tree. */
  roots(groupId: number = CONFIG_GROUP_ID): string[] {
    if (this.may("read", "", groupId)) {
      return [""];
    }
    const outermost = (this.acl.guard.grantsOf(this.caller.identity) ?? []).filter(
      (grant) => grant.groupId === groupId && !this.may("read", grant.prefix, groupId, true),
    );
    return [...new Set(outermost.map(({ prefix }) => prefix))].toSorted();
  }

  /** Returns the outermost byte prefixes of a flat store that the caller may read, sorted. `roots` omits them. */
  bytePrefixes(groupId: number): string[] {
    const prefixes = (this.acl.guard.grantsOf(this.caller.identity) ?? [])
      .filter((grant) => grant.groupId === groupId && grant.isBytePrefix)
      .map(({ prefix }) => prefix)
      .filter((prefix) => !this.may("read", prefix.slice(0, -1), groupId, true));
    return [...new Set(prefixes)].toSorted();
  }
}

/** Authenticates the console's requests. */
export class Admission {
  readonly #login: Login;
  readonly #isAdmin: (identity: AuthIdentity) => boolean;
  /** Null until the node has loaded the ACL. */
  #opened: { readonly acl: FreshAcl; readonly node: AuditedNode } | null = null;

  constructor(login: Login, isAdmin: (identity: AuthIdentity) => boolean) {
    this.#login = login;
    this.#isAdmin = isAdmin;
  }

  open(acl: FreshAcl, node: AuditedNode): void {
    this.#opened = { acl, node };
  }

  /** Every earlier revocation applies to the result. */
  async admit(request: IncomingMessage): Promise<Admitted> {
    const admitted = await this.admitStale(request);
    await admitted.acl.renew();
    return admitted;
  }

  /** Uses the node's last known permissions, and so needs no quorum. */
  async admitStale(request: IncomingMessage): Promise<Admitted> {
    const identity = await this.#login.identify(request);
    if (this.#opened === null) {
      throw new HttpError("DT_HTTP_STARTING", "the node is starting", { "Retry-After": "1" });
    }
    const { acl, node } = this.#opened;
    const { remoteAddress, remotePort } = request.socket;
    const caller = { identity, address: `${remoteAddress}:${remotePort}` };
    await acl.catchUp(caller);
    return new Admitted(caller, acl, node);
  }

  /** Throws DT_HTTP_DENIED. */
  async admitAdmin(request: IncomingMessage): Promise<Caller> {
    const identity = await this.#login.identify(request);
    if (!this.#isAdmin(identity)) {
      const message = `this requires a cluster administrator, and ${nameOf(identity)} is not in auth.admins`;
      throw new HttpError("DT_HTTP_DENIED", message);
    }
    return { identity, address: `${request.socket.remoteAddress}:${request.socket.remotePort}` };
  }

  /** Administrators and users with a grant may see the cluster's status. Throws DT_HTTP_DENIED for others. */
  async admitToStatus(request: IncomingMessage): Promise<{ readonly isAdmin: boolean }> {
    const isAdmin = this.#isAdmin(await this.#login.identify(request));
    if (!isAdmin) {
      const { acl, caller } = await this.admitStale(request);
      if ((acl.guard.grantsOf(caller.identity) ?? []).length === 0) {
        const message = `${nameOf(caller.identity)} has no permissions yet, and any one would show the cluster's status`;
        throw new HttpError("DT_HTTP_DENIED", message);
      }
    }
    return { isAdmin };
  }
}
