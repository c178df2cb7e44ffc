import type { KvGuard, KvQuota } from "@dt/kv";
import { outdatedPermissions } from "@dt/kv/internal";
import type { AuthIdentity, IncomingRequest } from "@dt/rpc";
import { type Caller, nameOf } from "../config-group/caller.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { retryUntil } from "../retry-until.ts";
import { MAX_AGE_MS, type AclAge } from "./acl-age.ts";
import { TOPIC_SPACE, type Grant, type Permission } from "./acl-entry.ts";
import type { DenialLog } from "./denial-log.ts";
import type { LocalAcl } from "./local-acl.ts";
import type { Principal } from "./principal.ts";
import type { StoredAcl } from "./stored-acl.ts";

// Hot path while the ACL is enabled: `allows`, per request.

const NO_QUOTAS: readonly KvQuota[] = [];
const POLL_MS = 50;

/** Checks permissions against this node's replica of the ACL. */
export class AclGuard implements KvGuard {
  readonly onChange: Set<() => void> = new Set();
  /** Whether the identity is a node or an administrator, and so exempt from the ACL. */
  readonly hasAll: (identity: AuthIdentity) => boolean;
  readonly #denials: DenialLog;
  #acl: LocalAcl | null = null;
  #age: AclAge | null = null;
  #stored: StoredAcl | null = null;
  /** Every request may use the last known permissions. */
  #allowsStale = false;
  /** Keyed by the identity object of a connection. Null means that the ACL does not apply. */
  #principals = new WeakMap<AuthIdentity, Principal | null>();
  #revision = -1;

  constructor(hasAll: (identity: AuthIdentity) => boolean, denials: DenialLog) {
    this.hasAll = hasAll;
    this.#denials = denials;
  }

  /** Until this is called, the guard allows everything. The node serves no requests during that time. */
  follow(
    acl: LocalAcl,
    age: AclAge,
    stored: StoredAcl | null = null,
    allowsStale: boolean = false,
  ): void {
    this.#allowsStale = allowsStale;
    this.#acl = acl;
    this.#age = age;
    this.#stored = stored;
  }

  get isOn(): boolean {
    return this.#acl !== null && this.#acl.isOn;
  }

  isCurrent({ connection, groupId }: IncomingRequest, isStale: boolean): boolean {
    return (
      this.#isCurrentFor(connection.peer.identity, isStale) ||
      // The keys of the config group are as old as the ACL, because they are in the same log.
      (isStale && groupId === CONFIG_GROUP_ID && this.#stored?.isApplied === true)
    );
  }

  /** Returns null if the caller's permissions are current. Otherwise waits for that, and rejects with DT_RAFT_NOT_READY. */
  whenCurrent({ identity }: Caller, isStale: boolean = false): Promise<void> | null {
    return this.#isCurrentFor(identity, isStale) ? null : this.#awaitCurrent(identity, isStale);
  }

  quotas(groupId: number): readonly KvQuota[] {
    return this.#acl?.quotasOf(groupId) ?? NO_QUOTAS;
  }

  allows(request: IncomingRequest, right: Permission, key: string, isPrefix: boolean): boolean {
    return this.allowsCaller(request.connection.peer, right, request.groupId, key, isPrefix);
  }

  /**
   * Whether a caller has a permission on a topic. A pattern requires it on every topic that starts
   * with the text before the first `*`.
   */
  allowsTopic(caller: Caller, right: Permission, topic: string): boolean {
    if (!this.isOn) {
      return true;
    }
    const star = topic.indexOf("*");
    const start = star < 0 ? topic : topic.slice(0, star);
    return this.allowsCaller(caller, right, TOPIC_SPACE, start, star >= 0);
  }

  /** Like `allows`, for callers that do not use an RPC connection. Denials are logged. */
  allowsCaller(
    { identity, address }: Caller,
    right: Permission,
    groupId: number,
    key: string,
    isPrefix: boolean,
  ): boolean {
    if (this.permits(identity, right, groupId, key, isPrefix)) {
      return true;
    }
    this.#denials.note({ user: nameOf(identity), right, key, groupId, address });
    return false;
  }

  shows(request: IncomingRequest, key: string): boolean {
    return this.permits(request.connection.peer.identity, "read", request.groupId, key, false);
  }

  /** Like `allowsCaller`, but logs nothing. */
  permits(
    identity: AuthIdentity,
    right: Permission,
    groupId: number,
    key: string,
    isPrefix: boolean,
  ): boolean {
    const principal = this.#principalOf(identity);
    return principal === null || principal.find(right, groupId, key, isPrefix) !== null;
  }

  /** Returns the grants of an identity, or null if the ACL does not restrict it. */
  grantsOf(identity: AuthIdentity): readonly Grant[] | null {
    return this.isOn ? (this.#principalOf(identity)?.grants ?? null) : null;
  }

  /** Must be called after the ACL changes, so that long-running requests such as watches are checked again. */
  renew(): void {
    this.onChange.forEach((listener) => listener());
  }

  /** A stale read uses the last known permissions, and a disabled ACL has none to revoke. */
  #isCurrentFor(identity: AuthIdentity, isStaleRead: boolean): boolean {
    const isStale = isStaleRead || this.#allowsStale;
    const age = this.#age;
    return (
      age === null ||
      (isStale || !this.isOn ? age.hasCaughtUp : age.isRecent) ||
      this.#principalOf(identity) === null ||
      (isStale && this.#stored?.isLastKnown === true)
    );
  }

  async #awaitCurrent(identity: AuthIdentity, isStale: boolean): Promise<void> {
    const options = { timeoutMs: MAX_AGE_MS, pauseMs: POLL_MS, isDone: Boolean };
    if (!(await retryUntil(() => this.#isCurrentFor(identity, isStale), options))) {
      throw outdatedPermissions();
    }
  }

  #principalOf(identity: AuthIdentity): Principal | null {
    const acl = this.#acl;
    if (acl === null) {
      return null;
    }
    if (acl.revision !== this.#revision) {
      this.#revision = acl.revision;
      this.#principals = new WeakMap();
    }
    let principal = this.#principals.get(identity);
    if (principal === undefined) {
      principal = this.hasAll(identity) ? null : acl.principal(nameOf(identity));
      this.#principals.set(identity, principal);
    }
    return principal;
  }
}
