import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { ignore } from "@dt/codec/internal";
import type { HeldLease } from "../../client/leases/held-leases.ts";
import type { KvClient } from "../../client/kv-client.ts";
import { KvError } from "../../errors.ts";
import type { Instance } from "../records/canary-rule.ts";
import { ReleaseKeys } from "../records/release-keys.ts";
import { toRecord, type InstanceReport } from "../records/release-records.ts";

/** An instance that crashes stays listed for this long. */
export const RECORD_TTL_MS = 30_000;
const RETRY_MS = 3000;

/** The release that an instance runs, and why it does not run its assigned release. */
export interface Running {
  readonly release: number;
  /** See `InstanceReport`. */
  readonly starting?: number;
  readonly problem: string | null;
  /** The release that failed to load, or 0. */
  readonly rejected: number;
}

/** What an instance always reports. */
export type InstanceTraits = Instance & Pick<InstanceReport, "formats">;

/** Maintains the record that reports this instance's release. Without write permission, it calls `onDenied` once and writes nothing. */
export class InstanceRecord {
  readonly #kv: KvClient;
  readonly #keys: ReleaseKeys;
  readonly #instance: InstanceTraits;
  readonly #signal: AbortSignal;
  #onDenied: ((key: string) => void) | undefined;
  #running: Running | null = null;
  #health: InstanceReport["health"];
  #sinceMs = 0;
  #isCurrent = true;
  #isWriting = false;
  #writing: Promise<void> | undefined;
  #removing: Promise<void> | undefined;
  #lease: HeldLease | null = null;

  /** The record is deleted when the signal is aborted. */
  constructor(
    kv: KvClient,
    namespace: string,
    instance: InstanceTraits,
    signal: AbortSignal,
    onDenied?: (key: string) => void,
  ) {
    this.#kv = kv;
    this.#keys = new ReleaseKeys(namespace);
    this.#instance = instance;
    this.#signal = signal;
    this.#onDenied = onDenied;
    signal.addEventListener("abort", () => this.#remove(), { once: true });
  }

  report(running: Running): void {
    if (!isDeepStrictEqual(this.#running, running)) {
      this.#running = running;
      this.#sinceMs = Date.now();
      this.#renew();
    }
  }

  /** Keeps the record's `timeMs`, so the healthy time of a wave does not start again. */
  reportHealth(health: InstanceReport["health"]): void {
    if (health !== this.#health) {
      this.#health = health;
      if (this.#running !== null) {
        this.#renew();
      }
    }
  }

  /** After the signal is aborted, resolves when the record has been deleted or that has failed. */
  async removed(): Promise<void> {
    await this.#writing;
    await this.#removing;
  }

  readonly #renew = (): void => {
    this.#isCurrent = false;
    if (!this.#isWriting) {
      this.#isWriting = true;
      this.#writing = this.#write();
    }
  };

  async #write(): Promise<void> {
    while (!this.#isCurrent && !this.#signal.aborted) {
      this.#isCurrent = true;
      try {
        const { id } = await this.#hold();
        const key = `${this.#keys.instances}/${id.toString(16).padStart(16, "0")}`;
        const record = {
          ...this.#instance,
          ...this.#running,
          health: this.#health,
          timeMs: this.#sinceMs,
        };
        await this.#kv.put(key, toRecord(record), { lease: id });
      } catch (error) {
        if (error instanceof KvError && error.code === "DT_KV_DENIED") {
          this.#remove();
          this.#onDenied?.(this.#keys.instances);
          this.#onDenied = undefined;
          break;
        }
        this.#isCurrent = false;
        await pause(RETRY_MS, null, { ref: false });
      }
    }
    this.#isWriting = false;
    if (this.#signal.aborted) {
      this.#remove();
    }
  }

  async #hold(): Promise<HeldLease> {
    if (this.#lease === null || this.#lease.signal.aborted) {
      this.#lease = await this.#kv.leases.hold(RECORD_TTL_MS);
      this.#lease.signal.addEventListener("abort", this.#renew, { once: true });
    }
    return this.#lease;
  }

  #remove(): void {
    const lease = this.#lease;
    this.#lease = null;
    lease?.signal.removeEventListener("abort", this.#renew);
    // If the release of the lease fails, the record is deleted when the lease expires.
    this.#removing = lease?.release().catch(ignore) ?? this.#removing;
  }
}
