import type { EntryBatch } from "../../entry/entry-batch.ts";
import {
  EntryType,
  RECORD_HEADER_BYTES,
  recordLength,
  recordType,
  storedBytes,
} from "../../entry/record.ts";
import { readLevel } from "../../entry/level-payload.ts";
import { invariant } from "../invariant.ts";
import type { LevelTrack } from "../log/level-track.ts";
import { type Configuration, configurationOf } from "./membership.ts";

/**
 * Tracks the configurations in a log. The newest one is active as soon as it is appended, and a
 * truncation reactivates the previous one (Raft paper, section 6). The list is never empty. Its
 * first element covers everything before the second.
 */
export class ConfigTrack {
  /** Ascending by index. */
  readonly list: Configuration[];

  constructor(list: readonly Configuration[]) {
    invariant(list.length > 0, "a log has a configuration");
    this.list = [...list];
  }

  get active(): Configuration {
    return this.list[this.list.length - 1] as Configuration;
  }

  /** Returns the newest configuration at or before `index`, or the oldest known one if there is none. */
  at(index: number): Configuration {
    for (let i = this.list.length - 1; i > 0; i--) {
      const configuration = this.list[i] as Configuration;
      if (configuration.index <= index) {
        return configuration;
      }
    }
    return this.list[0] as Configuration;
  }

  /**
   * Records the configurations in an appended batch, and its feature levels in `levels`. Returns
   * whether it had a configuration.
   */
  append(batch: EntryBatch, levels: LevelTrack | null = null): boolean {
    const { bytes, term } = batch;
    let isChanged = false;
    let index = batch.firstIndex;
    for (let at = 0; at < bytes.length; index++) {
      const length = recordLength(bytes, at);
      const type = recordType(bytes, at);
      if (type === EntryType.config) {
        const payload = bytes.subarray(at + RECORD_HEADER_BYTES, at + length);
        this.list.push(configurationOf({ index, term, payload }));
        isChanged = true;
      } else if (type === EntryType.level) {
        const { level } = readLevel(bytes, at + RECORD_HEADER_BYTES, at + length);
        levels?.append({ index, level });
      }
      at += storedBytes(length);
    }
    return isChanged;
  }

  /** Removes the configurations from `index` on. Returns whether there were any. */
  truncate(index: number): boolean {
    const before = this.list.length;
    while (this.list.length > 1 && this.active.index >= index) {
      this.list.pop();
    }
    return this.list.length < before;
  }

  /** Removes the configurations that were superseded at or before `index`. */
  dropBefore(index: number): void {
    let count = 0;
    while (count + 1 < this.list.length && (this.list[count + 1] as Configuration).index <= index) {
      count++;
    }
    this.list.splice(0, count);
  }

  /** Resets to the configuration of a snapshot that replaced the log. */
  reset(base: Configuration): void {
    this.list.length = 0;
    this.list.push(base);
  }

  /** Replaces the configurations up to `base`, which comes from a snapshot, and keeps the later ones. */
  rebase(base: Configuration): void {
    const later = this.list.filter(({ index }) => index > base.index);
    this.list.splice(0, this.list.length, base, ...later);
  }

  clone(): ConfigTrack {
    return new ConfigTrack(this.list);
  }
}
