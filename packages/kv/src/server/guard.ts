import type { IncomingRequest } from "@dt/rpc";
import type { KvQuota } from "../quota/quota.ts";

/** What somebody wants to do with a key, and with everything below it. */
export type KvPermission = "read" | "write";

/** Decides who may read and write what, and how much there may be. Asked on the node that a request reaches, so it has to be quick. */
export interface KvGuard {
  /** False: everybody may do everything, and nothing is asked. Read for each request. */
  readonly isOn: boolean;
  /**
   * Whether the sender of `request` has the right to `key` and to everything below it; with `isPrefix`, to every key that
   * begins with this text.
   */
  allows(request: IncomingRequest, right: KvPermission, key: string, isPrefix: boolean): boolean;
  /** How much a tree may hold. The same array until something changes: who gets another one counts anew. */
  quotas(groupId: number): readonly KvQuota[];
  /** To be called when somebody's rights may have changed: watches are asked for again. */
  readonly onChange: Set<() => void>;
}
