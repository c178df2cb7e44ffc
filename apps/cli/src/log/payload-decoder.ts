import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { EntryType } from "@dt/raft";
import type { InspectedRecord } from "@dt/raft-log-file";
import protobuf from "protobufjs";
import { readLevel } from "@dt/raft/internal";
import { fileError, usageError } from "../cli-error.ts";

const RAFT_PROTO = join(
  dirname(fileURLToPath(import.meta.resolve("@dt/raft"))),
  "../../proto/raft.proto",
);
const CONFIG_TYPE = "dt.raft.ConfigPayload";

/** Decodes a payload to a plain object. Returns null for an unknown or corrupt message. */
export type PayloadDecoder = (record: InspectedRecord) => object | null;

/** Decodes configuration and feature level entries. With `proto`, also decodes normal entries as `message`. */
export async function payloadDecoder(
  cwd: string,
  { proto, message }: { readonly proto?: string; readonly message?: string },
): Promise<PayloadDecoder> {
  if ((proto === undefined) !== (message === undefined)) {
    throw usageError("--proto and --message must be used together");
  }
  const config = await typeIn(RAFT_PROTO, CONFIG_TYPE);
  const normal =
    proto === undefined || message === undefined
      ? null
      : await typeIn(resolve(cwd, proto), message);
  return ({ type, payload }) => {
    if (type === EntryType.level) {
      return readLevel(payload, 0, payload.length);
    }
    const ofUser = type === EntryType.normal ? normal : null;
    const known = type === EntryType.config ? config : ofUser;
    return known === null || payload.length === 0 ? null : decode(known, payload);
  };
}

async function typeIn(file: string, name: string): Promise<protobuf.Type> {
  try {
    return (await protobuf.load(file)).lookupType(name);
  } catch (cause) {
    throw fileError(file, cause);
  }
}

function decode(type: protobuf.Type, payload: Buffer): object | null {
  try {
    return type.toObject(type.decode(payload), { longs: Number, bytes: String, enums: String });
  } catch {
    // The caller prints the raw payload.
    return null;
  }
}
