import { crc32 } from "@dt/codec";
import { ConfigKind } from "../../entry/config-payload.ts";
import { cutBatch, type EntryBatch } from "../../entry/entry-batch.ts";
import {
  EntryType,
  RECORD_HEADER_BYTES,
  recordBizType,
  recordBytes,
  recordLength,
  recordTimestamp,
  recordType,
  sealRecord,
  storedBytes,
} from "../../entry/record.ts";

const NOTHING: Buffer = Buffer.alloc(0);

/**
 * Rewrites a batch for a new group that starts from these entries. The result continues from
 * `prevChain`, and the old group's configurations become no-ops. Indexes, terms, timestamps and state
 * machine payloads are preserved. If `configuration` is given, that payload replaces the first entry;
 * use this for the log's first entry, which is never a state machine entry.
 */
export function renewEntries(
  { bytes, firstIndex, lastIndex, term }: EntryBatch,
  prevChain: number,
  configuration: Buffer | null = null,
): EntryBatch {
  const out = Buffer.allocUnsafeSlow(bytes.length + recordBytes(configuration?.length ?? 0));
  let chain = prevChain;
  let end = 0;
  let index = firstIndex;
  for (let at = 0; at < bytes.length; at += storedBytes(recordLength(bytes, at))) {
    let type = recordType(bytes, at);
    let bizType = recordBizType(bytes, at);
    let payload = bytes.subarray(at + RECORD_HEADER_BYTES, at + recordLength(bytes, at));
    if (configuration !== null && index === firstIndex) {
      if (type === EntryType.normal || type === EntryType.session) {
        throw new Error(`cannot replace state machine entry ${index} with a configuration`);
      }
      type = EntryType.config;
      bizType = ConfigKind.commit;
      payload = configuration;
    } else if (type === EntryType.config) {
      type = EntryType.noop;
      bizType = 0;
      payload = NOTHING;
    }
    payload.copy(out, end + RECORD_HEADER_BYTES);
    const { length } = payload;
    const crc = crc32(payload, 0, length);
    const timestampMs = recordTimestamp(bytes, at);
    chain = sealRecord(out, end, length, crc, type, bizType, term, index, timestampMs, chain);
    end += recordBytes(length);
    index++;
  }
  return cutBatch(out, 0, end, firstIndex, lastIndex, term, prevChain, chain, undefined);
}
