import { join } from "node:path";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { EntryType } from "@dt/raft";
import { inspectLog, type InspectedRecord } from "@dt/raft-log-file";
import { BatchPutWalk, DIRECTORY_KINDS, EntryKind, MASK, mayHaveRecord } from "@dt/kv/internal";
import type { CliContext } from "../cli-context.ts";
import { shortText } from "../kv/node-text.ts";
import { print } from "../terminal.ts";
import { findDataDirectory } from "./data-directory.ts";
import { payloadDecoder } from "./payload-decoder.ts";

export interface DumpOptions {
  /** Decode normal entries as `message` from this .proto file. */
  readonly proto?: string;
  readonly message?: string;
  readonly group: number;
  readonly from: number;
  readonly to?: number;
  readonly reveal: boolean;
  readonly output: "table" | "json";
}

/** A decoded payload, null for a raw one, or the mask for one that is withheld. */
type Decoded = object | null | typeof MASK;

const TYPE_NAMES = namesOf(EntryType);
const TREE_KINDS = namesOf(EntryKind);
const KIND_NAMES = new Map(
  [...TREE_KINDS].flatMap(([kind, name]) => [
    [kind, name],
    [DIRECTORY_KINDS + kind, `directory ${name}`],
  ]),
);
const KEY_LENGTH_BYTES = 2;

/** Streams the entries, one on each line, because a log may not fit in memory. */
export async function dumpLog(
  { terminal }: CliContext,
  name: string,
  options: DumpOptions,
): Promise<void> {
  const directory = join(findDataDirectory(terminal.cwd, name), String(options.group));
  const decode = await payloadDecoder(terminal, options);
  const format = options.output === "json" ? formatRecord : describeRecord;
  // The marks can be in a snapshot or a later entry, so every draft and release counts as secret.
  const masks = !options.reveal && options.group === CONFIG_GROUP_ID;
  for await (const record of inspectLog(directory)) {
    if (record.index > (options.to ?? Infinity)) {
      break;
    }
    if (record.index >= options.from) {
      const isMasked = masks && mayHaveRecord(record.payload);
      await print(terminal.stdout, format(record, isMasked ? MASK : decode(record)));
    }
  }
}

function formatRecord(record: InspectedRecord, decoded: Decoded): string {
  const { payload, timestampMs, ...fields } = record;
  return `${JSON.stringify({
    ...fields,
    type: typeName(record),
    kind: kindName(record),
    time: new Date(timestampMs).toISOString(),
    ...(decoded === MASK
      ? { isMasked: true }
      : { payloadBase64: payload.toString("base64"), ...(decoded !== null && { decoded }) }),
  })}\n`;
}

function describeRecord(record: InspectedRecord, decoded: Decoded): string {
  const { index, term, timestampMs, payload } = record;
  const what = `${typeName(record)} ${kindName(record)}`.trimEnd();
  const time = new Date(timestampMs).toISOString();
  const head = `${index}  term ${term}  ${time}  ${what}  ${payload.length} bytes`;
  if (decoded === MASK) {
    return `${head}  ${MASK} (a draft or a release: pass --reveal -o json)\n`;
  }
  return `${head}  ${decoded === null ? describePayload(record) : JSON.stringify(decoded)}\n`;
}

/** Shows the key and value of each put. Shows other payloads as text where possible. */
function describePayload({ type, bizType, payload }: InspectedRecord): string {
  const isPut = bizType === EntryKind.put || bizType === DIRECTORY_KINDS + EntryKind.put;
  if (type === EntryType.normal && isPut) {
    const keyEnd = KEY_LENGTH_BYTES + payload.readUInt16BE(0);
    const key = payload.subarray(KEY_LENGTH_BYTES, keyEnd);
    return `${shortText(key)} = ${shortText(payload.subarray(keyEnd))}`;
  }
  const isBatch =
    bizType === EntryKind.batchPut || bizType === DIRECTORY_KINDS + EntryKind.batchPut;
  return (
    (type === EntryType.normal && isBatch ? describeBatch(payload) : null) ?? shortText(payload)
  );
}

/** Returns null if the payload is not a batch, because the group may not be a tree. */
function describeBatch(payload: Buffer): string | null {
  const walk = new BatchPutWalk(payload, 0, payload.length);
  if (walk.check() !== 0) {
    return null;
  }
  const puts: string[] = [];
  while (walk.next()) {
    const key = payload.subarray(walk.keyStart, walk.keyEnd);
    puts.push(`${shortText(key)} = ${shortText(payload.subarray(walk.valueStart, walk.valueEnd))}`);
  }
  return puts.join(", ");
}

function typeName({ type }: InspectedRecord): string {
  return TYPE_NAMES.get(type) ?? `type ${type}`;
}

function kindName({ type, bizType }: InspectedRecord): string {
  return type === EntryType.normal ? (KIND_NAMES.get(bizType) ?? `kind ${bizType}`) : "";
}

function namesOf(values: Readonly<Record<string, number>>): ReadonlyMap<number, string> {
  return new Map(Object.entries(values).map(([name, value]) => [value, name]));
}
