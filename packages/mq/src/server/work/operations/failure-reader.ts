import { RaftError } from "@dt/raft";
import { parseDetails, type Failure, type FailureDetails } from "../../../partition/failed-jobs.ts";
import { decodeWorkChange } from "../../../partition/work-change.ts";
import type { PartitionGroup } from "../../partition-group.ts";
import { pace } from "../../resources.ts";

const UNKNOWN: FailureDetails = {
  tries: 0,
  deliveries: 0,
  durationMs: undefined,
  error: "the log no longer has the job's error",
};

/** Reads the details of failed jobs from the log, for one request. It keeps the last entry, which usually has the next job too. */
export class FailureReader {
  readonly #group: PartitionGroup;
  #index = 0;
  #texts = new Map<number, string>();

  constructor(group: PartitionGroup) {
    this.#group = group;
  }

  async read({ offset, index }: Failure): Promise<FailureDetails> {
    if (index !== this.#index) {
      this.#texts = await this.#readEntry(index);
      this.#index = index;
    }
    const text = this.#texts.get(offset);
    return text === undefined ? UNKNOWN : parseDetails(text);
  }

  async #readEntry(index: number): Promise<Map<number, string>> {
    const read = await this.#group.entries(index, 1).catch((error: unknown) => {
      // A trim or a damaged log must not hide the other failed jobs.
      const code = error instanceof RaftError && error.code;
      if (code !== "DT_RAFT_COMPACTED" && code !== "DT_RAFT_INCOMPLETE") {
        throw error;
      }
      return null;
    });
    try {
      const payload = read?.entries.find((entry) => entry.index === index)?.payload;
      await pace(payload?.length ?? 0);
      const change = payload && decodeWorkChange(payload, 0, payload.length);
      const notes = change?.extension?.control?.notes.filter(({ kind }) => kind === "failed");
      return new Map(notes?.map(({ offset, text }) => [offset, text]));
    } finally {
      read?.release();
    }
  }
}
