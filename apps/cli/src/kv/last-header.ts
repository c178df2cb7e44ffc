import type { KvHeader } from "@dt/kv";

/** Records the header of the last response, for JSON output. Pass it as a call's options. */
export class LastHeader {
  /** Null before the first response. */
  header: KvHeader | null = null;

  readonly onHeader = (header: KvHeader): void => {
    this.header = header;
  };
}
