import { KvError, type KvRight } from "@dt/kv";
import { RaftError, type RaftGroup } from "@dt/raft";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { retryUntil } from "../retry-until.ts";
import type { Caller, AclGuard } from "./acl-guard.ts";

/** A node that has not heard of a leader for so long may not know that rights are on. */
const MAX_AGE_MS = 5000;
/** Elections take less. Clients of the cluster wait for them, too. */
const LEADERLESS_MS = 5000;
const RETRY_MS = 50;

/** Rights to the configuration tree, for callers in whose place this node asks the cluster with rights of its own. */
export class FreshAcl {
  readonly guard: AclGuard;
  readonly #group: Pick<RaftGroup, "read" | "freshness">;

  constructor(guard: AclGuard, group: Pick<RaftGroup, "read" | "freshness">) {
    this.guard = guard;
    this.#group = group;
  }

  /** Resolves when nothing counts any more that was revoked before the call. Rejects as a read of the group does. */
  async renew(): Promise<void> {
    const confirm = (): Promise<void> | undefined =>
      this.guard.isOn || this.#group.freshness().ageMs > MAX_AGE_MS
        ? new Promise((ready, fail) => this.#group.read({ ready, fail }, true))
        : undefined;
    await retryUntil(confirm, {
      timeoutMs: LEADERLESS_MS,
      pauseMs: RETRY_MS,
      isRetryable: (error) => error instanceof RaftError && error.code === "DT_RAFT_NOT_LEADER",
    });
  }

  /**
   * Before an answer that may be old: this node begins with the rights of its last snapshot, which may be older than what others
   * answer. Rejects as `renew`.
   */
  async catchUp({ identity }: Caller): Promise<void> {
    if (this.#group.freshness().ageMs === Infinity && !this.guard.hasAll(identity)) {
      await this.renew();
    }
  }

  /** Throws DT_KV_DENIED. */
  check(caller: Caller, right: KvRight, key: string, isPrefix: boolean = false): void {
    if (!this.allows(caller, right, key, isPrefix)) {
      const reason = "whoever sends this has no right to do it with this key";
      throw new KvError({ code: "DT_KV_DENIED", reason, key });
    }
  }

  /** As this node knows it. */
  allows(caller: Caller, right: KvRight, key: string, isPrefix: boolean): boolean {
    return (
      !this.guard.isOn || this.guard.allowsCaller(caller, right, CONFIG_GROUP_ID, key, isPrefix)
    );
  }
}
