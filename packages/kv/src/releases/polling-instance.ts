import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { KvClient } from "../client/kv-client.ts";
import { KvError } from "../errors.ts";
import { resolveRelease, thisInstance, type Instance } from "./canary-rule.ts";
import { RECORD_TTL_MS } from "./instance-record.ts";
import { ReleaseKeys } from "./release-keys.ts";
import { orDamage, readChange, readInstance, toRecord } from "./release-records.ts";

/** The release that an instance should run. */
export interface DueRelease {
  /** 0 for none. */
  readonly release: number;
  /** The mod revision of the assignment, or 0 if there is none. */
  readonly revision: number;
  /** The mod revision of the policy, or 0 if there is none. */
  readonly policyRevision: number;
}

/** An instance without a connection of its own. All its state is in the tree, so any node can serve its next request. */
export class PollingInstance {
  readonly keys: ReleaseKeys;
  readonly #instance: Instance;

  /** Throws if the namespace is invalid. Omitted fields describe this process. */
  constructor(namespace: string, instance: Partial<Instance>) {
    this.keys = new ReleaseKeys(namespace);
    this.#instance = thisInstance(instance);
  }

  /** Reads the assignment linearizably. */
  async due(kv: KvClient): Promise<DueRelease> {
    const { namespace, current, policy } = this.keys;
    const [node, rules] = await Promise.all([kv.get(current), kv.get(policy)]);
    return {
      release:
        node === null ? 0 : resolveRelease(namespace, readChange(current, node), this.#instance),
      revision: node?.modRevision ?? 0,
      policyRevision: rules?.modRevision ?? 0,
    };
  }

  /** Resolves when the assignment no longer has this revision, or when the signal is aborted. */
  async changed(kv: KvClient, revision: number, signal: AbortSignal): Promise<void> {
    try {
      for await (const { events } of await kv.watch(this.keys.current, { latest: true, signal })) {
        if ((events.at(-1)?.node?.modRevision ?? 0) !== revision) {
          return;
        }
      }
    } catch (error) {
      if (!signal.aborted) {
        throw error;
      }
    }
  }

  /**
   * Records that the instance runs `release`, or has rejected it because of `problem`. The record expires unless this
   * is repeated. An unchanged report only renews the lease. Equal IDs of different users have separate records.
   */
  async report(kv: KvClient, user: string, release: number, problem: string | null): Promise<void> {
    const hash = createHash("sha256").update(`${user}\0${this.#instance.id}`).digest("hex");
    const key = `${this.keys.instances}/${hash.slice(0, 32)}`;
    const node = await kv.get(key);
    const stored = node === null ? null : orDamage(() => readInstance(key, node));
    const last = stored instanceof KvError ? null : stored;
    const kept = last === null || last.release === release ? 0 : last.release;
    const record = {
      ...this.#instance,
      ...(problem === null ? { release, rejected: 0 } : { release: kept, rejected: release }),
      problem,
    };
    const held = node?.lease;
    const isAlive = held !== undefined && (await kv.leases.renew([held]))[0] !== 0;
    if (!isAlive || !isDeepStrictEqual(last, { ...record, timeMs: last?.timeMs })) {
      const lease = isAlive ? held : await kv.leases.grant(RECORD_TTL_MS);
      await kv.put(key, toRecord({ ...record, timeMs: Date.now() }), { lease });
    }
  }
}
