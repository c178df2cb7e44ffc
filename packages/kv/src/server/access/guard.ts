import type { IncomingRequest } from "@dt/rpc";
import type { KvQuota } from "../../quota/quota.ts";

/** A permission on a key and everything below it. */
export type KvPermission = "read" | "write";

/** Supplies access control and quotas. It is called on the node that receives each request, so it must be fast. */
export interface KvGuard {
  /** If false, every request is allowed and `allows` is not called. Read for each request. */
  readonly isOn: boolean;
  /**
   * Whether the sender of `request` has the permission on `key` and everything below it. With
   * `isPrefix`, the permission must cover every key that starts with `key`.
   */
  allows(request: IncomingRequest, right: KvPermission, key: string, isPrefix: boolean): boolean;
  /**
   * Whether the sender may read `key`, for leaving other keys out of a response. A false result is not a
   * denied request, so it should not be logged as one. Default: `allows`.
   */
  shows?(request: IncomingRequest, key: string): boolean;
  /**
   * Whether this node's permissions are recent enough to check the request, even while `isOn` is false. If not, the request
   * fails with DT_RAFT_NOT_READY and the client retries. `isStale` is set for a stale read. Default: true.
   */
  isCurrent?(request: IncomingRequest, isStale: boolean): boolean;
  /** Returns the quotas of a group. Return the same array until they change, because a new array triggers a recount. */
  quotas(groupId: number): readonly KvQuota[];
  /** Call these listeners when permissions may have changed, so that open watches are checked again. */
  readonly onChange: Set<() => void>;
}
