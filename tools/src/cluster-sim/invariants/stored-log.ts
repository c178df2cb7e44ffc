import type { LogState, Write } from "@dt/raft";
import { recordIndex, recordLength, storedBytes } from "@dt/raft/internal";
import { DATA_DIR } from "../cluster/machine.ts";
import type { Disk } from "../runtime/disk.ts";
import { LogTerms } from "./log-terms.ts";

/** The layout of the status file, from docs/internals/log-format.md. */
const STATUS = { slotBytes: 4096, term: 40, vote: 48 };
/** A record's length starts with zeros, which a search would find in all unused space. */
const LENGTH_BYTES = 4;

function lastKeptBy({ reset, truncateFrom }: Write): number {
  return reset?.index ?? (truncateFrom > 0 ? truncateFrom - 1 : Infinity);
}

/** What a replica's log has reported as durable. No power loss may take it away. */
export class StoredLog {
  readonly groupId: number;
  term: number;
  vote: number;
  entries: LogTerms;
  isClosed = false;
  /** The entries that a write replaces can be gone before it completes. */
  readonly #pending = new Set<Write>();

  constructor(groupId: number, state: LogState) {
    this.groupId = groupId;
    ({ term: this.term, vote: this.vote } = state.hardState);
    this.entries = LogTerms.of(state);
  }

  onSubmitted(write: Write): void {
    this.#pending.add(write);
  }

  /** Returns the parts of a completed write that are not among the synced bytes of the disk. */
  onCompleted(write: Write, disk: Disk): string[] {
    const { hardState, reset, batches } = write;
    const directory = `${DATA_DIR}/${this.groupId}`;
    const missing: string[] = [];
    this.#pending.delete(write);
    this.entries = this.entries.upTo(lastKeptBy(write));
    if (hardState !== null) {
      ({ term: this.term, vote: this.vote } = hardState);
      if (!disk.durableFiles(directory, /^status$/u).some((file) => this.#isIn(file))) {
        missing.push(`term ${this.term} and vote ${this.vote}`);
      }
    }
    if (reset !== null) {
      this.entries = new LogTerms(reset.index, [{ firstIndex: reset.index, term: reset.term }]);
    }
    const files = [
      ...disk.durableFiles(DATA_DIR, /^journal-\d$/u),
      ...disk.durableFiles(`${directory}/log`, /\.log$/u),
    ].reverse();
    for (const { bytes, term, lastIndex } of batches) {
      for (let at = 0; at < bytes.length; at += storedBytes(recordLength(bytes, at))) {
        const record = bytes.subarray(at + LENGTH_BYTES, at + recordLength(bytes, at));
        if (!files.some((file) => file.includes(record))) {
          missing.push(`entry ${recordIndex(bytes, at)}`);
        }
      }
      this.entries.append(term, lastIndex);
    }
    return missing;
  }

  /** Returns a function that names what a recovered log lacks of this moment's state. */
  expectation(): (recovered: LogState, snapshotIndex: number) => string[] {
    const { term, vote } = this;
    const entries = this.entries.upTo(Math.min(...Array.from(this.#pending, lastKeptBy)));
    return (recovered, snapshotIndex) => {
      const { hardState, damaged = [] } = recovered;
      const hasVote =
        hardState.term > term || (hardState.term === term && [0, hardState.vote].includes(vote));
      const hasEntries =
        LogTerms.of(recovered).contains(entries) || snapshotIndex >= entries.lastIndex;
      return [
        ...(hasVote ? [] : [`lacks term ${term} and vote ${vote}`]),
        ...(hasEntries ? [] : [`lacks ${entries.toString()}`]),
        ...damaged.map(({ firstIndex, reason }) => `is corrupt at entry ${firstIndex}: ${reason}`),
      ];
    };
  }

  #isIn(status: Buffer): boolean {
    return [0, STATUS.slotBytes].some(
      (slot) =>
        status.readBigUInt64BE(slot + STATUS.term) === BigInt(this.term) &&
        status.readBigUInt64BE(slot + STATUS.vote) === BigInt(this.vote),
    );
  }
}
