import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { callbackify } from "node:util";
import { EntryType } from "@dt/raft";
import type { InspectedRecord } from "@dt/raft-log-file";
import protobuf from "protobufjs";
import { readLevel } from "@dt/raft/internal";
import { CliError, fileError, usageError } from "../cli-error.ts";
import { readInput } from "../input/input.ts";
import type { Terminal } from "../terminal.ts";

const RAFT_PROTO = join(
  dirname(fileURLToPath(import.meta.resolve("@dt/raft"))),
  "../../proto/raft.proto",
);
const CONFIG_TYPE = "dt.raft.ConfigPayload";

/** Decodes a payload to a plain object. Returns null for an unknown or corrupt message. */
export type PayloadDecoder = (record: InspectedRecord) => object | null;

/** Decodes configuration and feature level entries. With `proto`, also decodes normal entries as `message`. */
export async function payloadDecoder(
  terminal: Terminal,
  { proto, message }: { readonly proto?: string; readonly message?: string },
): Promise<PayloadDecoder> {
  if ((proto === undefined) !== (message === undefined)) {
    throw usageError("--proto and --message must be used together");
  }
  const config = await typeIn(terminal, RAFT_PROTO, CONFIG_TYPE);
  const normal =
    proto === undefined || message === undefined
      ? null
      : await typeIn(terminal, resolve(terminal.cwd, proto), message);
  return ({ type, payload }) => {
    if (type === EntryType.level) {
      return readLevel(payload, 0, payload.length);
    }
    const ofUser = type === EntryType.normal ? normal : null;
    const known = type === EntryType.config ? config : ofUser;
    return known === null || payload.length === 0 ? null : decode(known, payload);
  };
}

async function typeIn(terminal: Terminal, file: string, name: string): Promise<protobuf.Type> {
  const root = new protobuf.Root();
  // By default, protobufjs reads a file and its imports without a limit.
  root.fetch = callbackify(async (path: string) => (await readInput(terminal, path)).toString());
  try {
    return (await root.load(file)).lookupType(name);
  } catch (cause) {
    throw cause instanceof CliError ? cause : fileError(file, cause);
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
