import { join } from "node:path";
import { crc32 } from "@dt/codec";
import { tryParseJson } from "@dt/codec/internal";
import {
  type ClusterRecord,
  type FoundingStore,
  isUnreadable,
  type StopReason,
} from "@dt/raft/internal";
import { readText, writeText } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { readVotes } from "./stored-groups.ts";

export const CLUSTER_NAME = "cluster";
const STOP_NAME = "stopped-by-older-cluster";

/** Stores the founding of the directory's cluster. Layout in docs/internals/log-format.md. */
export async function openClusterFile(
  fileSystem: FileSystem,
  directory: string,
  hasPeers: () => boolean,
): Promise<FoundingStore> {
  const path = join(directory, CLUSTER_NAME);
  const stopFile = join(directory, STOP_NAME);
  // The other members have the same record, so a damaged one does not keep the node from starting.
  const text = await readText(fileSystem, path).catch((error: unknown) =>
    isUnreadable(error) ? "" : Promise.reject(error),
  );
  const record = text === null ? null : decode<ClusterRecord>(text);
  const stopText = await readText(fileSystem, stopFile);
  const stop = stopText === null ? null : (decode<StopReason>(stopText) ?? UNKNOWN_STOP);
  return {
    record,
    isCorrupt: text !== null && record === null,
    hasVoted: (await readVotes(fileSystem, directory)) === "some",
    hasPeers,
    stop,
    stopFile,
    keep: (kept) => writeText(fileSystem, path, encode(kept)),
    keepStop: (reason) => writeText(fileSystem, stopFile, encode(reason)),
  };
}

const UNKNOWN_STOP: StopReason = { peerId: 0 };

function encode(value: object): string {
  const json = JSON.stringify(value);
  return `${json}\n${checksumOf(json)}\n`;
}

function decode<T>(text: string): T | null {
  const [json = "", checksum] = text.split("\n");
  return checksum === checksumOf(json) ? ((tryParseJson(json) as T | undefined) ?? null) : null;
}

function checksumOf(json: string): string {
  const bytes = Buffer.from(json);
  return crc32(bytes, 0, bytes.length).toString(16).padStart(8, "0");
}
