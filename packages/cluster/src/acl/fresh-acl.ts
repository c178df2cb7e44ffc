// With outdated permissions, the native port responds with DT_RAFT_NOT_READY. The HTTP and etcd ports respond with 503 or
// Unavailable after up to 5 seconds, and the Kafka port then closes the connection. After a restart without a leader, stale
// reads use the stored permissions, unless the log has a permission change that is not known to be committed.
import { KvError, type KvPermission } from "@dt/kv";
import { describeDenial } from "@dt/kv/internal";
import { RaftError, type RaftGroup } from "@dt/raft";
import type { Caller } from "../config-group/caller.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { retryUntil } from "../retry-until.ts";
import type { AclGuard } from "./acl-guard.ts";

/** After this long without a leader, a node may have missed that the ACL was enabled. */
const MAX_AGE_MS = 5000;
/** Longer than an election. Cluster clients also wait for elections. */
const LEADERLESS_MS = 5000;
const RETRY_MS = 50;

/** Checks permissions for callers on whose behalf this node calls the cluster with its own credentials. */
export class FreshAcl {
  readonly guard: AclGuard;
  readonly #group: Pick<RaftGroup, "read" | "freshness">;
  readonly #storeId: number;

  constructor(
    guard: AclGuard,
    group: Pick<RaftGroup, "read" | "freshness">,
    storeId: number = CONFIG_GROUP_ID,
  ) {
    this.guard = guard;
    this.#group = group;
    this.#storeId = storeId;
  }

  /** Returns the same ACL for the keys of another group than the config group. */
  of(groupId: number): FreshAcl {
    return new FreshAcl(this.guard, this.#group, groupId);
  }

  /** Resolves once every revocation before the call is in effect on this node. Rejects like a read of the group. */
  async renew(): Promise<void> {
    const confirm = (): Promise<void> | undefined =>
      this.guard.isOn || this.#group.freshness().ageMs > MAX_AGE_MS ? this.#confirm() : undefined;
    await retryUntil(confirm, {
      timeoutMs: LEADERLESS_MS,
      pauseMs: RETRY_MS,
      isRetryable: (error) => error instanceof RaftError && error.code === "DT_RAFT_NOT_LEADER",
    });
  }

  /**
   * Must be called before a stale read. A node starts with its stored ACL, which may be older than the data that other
   * nodes return, so it first waits for a leader. Rejects like `renew` if it has no usable permissions.
   */
  async catchUp(caller: Caller): Promise<void> {
    await this.guard.whenCurrent(caller, true)?.catch(() => this.#confirm());
  }

  #confirm(): Promise<void> {
    return new Promise((ready, fail) => this.#group.read({ ready, fail }, true));
  }

  /** Throws DT_KV_DENIED. */
  check(caller: Caller, right: KvPermission, key: string, isPrefix: boolean = false): void {
    if (!this.allows(caller, right, key, isPrefix)) {
      const reason = describeDenial(caller.identity, right, key, isPrefix);
      throw new KvError({ code: "DT_KV_DENIED", reason, key });
    }
  }

  /** Uses this node's replica of the ACL, which may be stale. */
  allows(caller: Caller, right: KvPermission, key: string, isPrefix: boolean): boolean {
    return !this.guard.isOn || this.guard.allowsCaller(caller, right, this.#storeId, key, isPrefix);
  }
}
