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
 * The entries of a batch for a group that begins with them. They continue `prevChain`, and the configurations of the group
 * that they come from are gone; indexes, terms, times and what the state machine gets stay. With `configuration`, a payload, the
 * first entry is that instead: for the first one of all, which is never one of the state machine.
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
        throw new Error(`entry ${index} is one of the state machine`);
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
    const stampMs = recordTimestamp(bytes, at);
    chain = sealRecord(out, end, length, crc, type, bizType, term, index, stampMs, chain);
    end += recordBytes(length);
    index++;
  }
  return cutBatch(out, 0, end, firstIndex, lastIndex, term, prevChain, chain, undefined);
}
