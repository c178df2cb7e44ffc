import { crc32 } from "@dt/codec";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { readInto, removeIfThere, writeFrom, openToRead, createSynced } from "../fs/file-io.ts";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
import { LogError } from "../log-error.ts";
import { checkVersion, STORE_ID_BYTES } from "../format/log-identity.ts";

const NAME = "identity";
const FILE_BYTES = 512;
/** Written at feature level 0, so that versions without feature levels can open the directory. */
const FIRST_VERSION = 1;
const FORMAT_VERSION = 2;
const MAGIC = Buffer.from("DTRFTIDN", "latin1");
const CLUSTER_AT = 36;
const STARTS_AT = 292;
const HISTORY_AT = 296;
const LEVEL_AT = 312;
const START_IDS_AT = 316;
const CREATED_AT = 444;
const INODE_AT = 496;
const CRC_AT = FILE_BYTES - 4;

export const HISTORY_ID_BYTES = 16;
export const START_ID_BYTES = 8;
/** The number of recent start ids that are kept. */
export const MAX_START_IDS = 16;

/** Maximum length of a cluster id, in UTF-8 bytes. */
export const MAX_CLUSTER_ID_BYTES = 255;

/** The identity of a data directory and of the node that owns it. */
export interface Identity {
  readonly clusterId: string;
  readonly nodeId: number;
  /** A random id created with the directory. A wiped and recreated directory has a different one. */
  readonly storeId: Buffer;
  /** The number of times the directory was opened, or 0 if starts were not counted. */
  readonly starts: number;
  /** The 16 random bytes that identify the cluster's last restore from backup, or null if there was none. */
  readonly historyId: Buffer | null;
  /** The highest feature level of its groups. */
  readonly level: number;
}

/** An identity with the ids of its recent starts, newest first, as 16 hexadecimal digits each. */
export interface KeptIdentity extends Identity {
  readonly startIds: readonly string[];
  /** When the directory was created, in Unix milliseconds. 0 if 0.4.0 or earlier has written the file. */
  readonly createdMs: number;
}

/** An identity with the inode numbers of its file. */
export interface StoredIdentity extends KeptIdentity {
  /** The inode that it was written to, or 0 if none was recorded. */
  readonly madeAs: bigint;
  /** The inode that it was read from. */
  readonly foundAs: bigint;
}

/** Reads the identity of a data directory, or returns null if it has none. Throws DT_LOG_CORRUPT or DT_LOG_FORMAT. */
export async function readIdentity(
  fileSystem: FileSystem,
  directory: string,
): Promise<Identity | null> {
  const stored = await readStoredIdentity(fileSystem, directory);
  if (stored === null) {
    return null;
  }
  return publicPart(stored);
}

export function publicPart(identity: Identity): Identity {
  const { clusterId, nodeId, storeId, starts, historyId, level } = identity;
  return { clusterId, nodeId, storeId, starts, historyId, level };
}

/** Like `readIdentity`, but includes the inodes that distinguish a copy from the original. */
export async function readStoredIdentity(
  fileSystem: FileSystem,
  directory: string,
): Promise<StoredIdentity | null> {
  const path = join(directory, NAME);
  const file = await openToRead(fileSystem, path);
  if (file === null) {
    return null;
  }
  try {
    const bytes = Buffer.alloc(FILE_BYTES);
    await readInto(file, bytes, 0, FILE_BYTES, 0);
    return { ...decode(bytes, path), foundAs: await inodeOf(file) };
  } finally {
    await file.close();
  }
}

export function newStartId(): string {
  return randomBytes(START_ID_BYTES).toString("hex");
}

/** Returns the identity for a new directory, without writing it. */
export function newIdentity(
  clusterId: string,
  nodeId: number,
  historyId: Buffer | null,
): KeptIdentity {
  const storeId = randomBytes(STORE_ID_BYTES);
  const createdMs = Date.now();
  return { clusterId, nodeId, storeId, starts: 0, historyId, level: 0, startIds: [], createdMs };
}

/**
 * Atomically and durably replaces the identity, recording the inode of its file. Some file systems
 * change the inode on rename, which would make the original look like a copy. The inode is therefore
 * recorded only after one rename has preserved it. Returns false if it was not recorded.
 */
export async function writeIdentity(
  fileSystem: FileSystem,
  directory: string,
  identity: KeptIdentity,
): Promise<boolean> {
  const before = await readStoredIdentity(fileSystem, directory).catch(() => null); // It is about to be replaced.
  if (before === null || before.madeAs !== before.foundAs) {
    let madeAs = 0n;
    await replaceIdentity(fileSystem, directory, identity, async (file) => {
      madeAs = await inodeOf(file);
      return 0n;
    });
    if ((await readStoredIdentity(fileSystem, directory))?.foundAs !== madeAs) {
      return false;
    }
  }
  await replaceIdentity(fileSystem, directory, identity, inodeOf);
  return true;
}

async function replaceIdentity(
  fileSystem: FileSystem,
  directory: string,
  identity: KeptIdentity,
  madeAs: (file: StoredFile) => Promise<bigint>,
): Promise<void> {
  const path = join(directory, NAME);
  const temporary = `${path}.tmp`;
  await removeIfThere(fileSystem, temporary);
  await createSynced(fileSystem, temporary, async (file) => {
    await writeFrom(file, encode(identity, await madeAs(file)), 0, FILE_BYTES, 0);
  });
  await fileSystem.rename(temporary, path);
  await fileSystem.syncDirectory(directory);
}

/** Node.js returns a negative number if the highest bit is set, as on network and union file systems. */
async function inodeOf(file: StoredFile): Promise<bigint> {
  return BigInt.asUintN(64, await file.fileNumber());
}

/** Throws DT_LOG_CLONED if the identity is in a different inode than the one it was written to. */
export function checkOriginal(directory: string, { madeAs, foundAs }: StoredIdentity): void {
  if (madeAs !== 0n && madeAs !== foundAs) {
    const inodes = { expected: String(madeAs), found: String(foundAs) };
    throw new LogError({ code: "DT_LOG_CLONED", directory, ...inodes });
  }
}

/** Throws DT_LOG_IDENTITY unless the cluster id, node id and history id (if given) match. */
export function checkOwner(
  directory: string,
  found: Identity,
  clusterId: string,
  nodeId: number,
  historyId: Buffer | null,
): void {
  const isHistory = historyId === null || found.historyId?.equals(historyId) === true;
  if (found.clusterId !== clusterId || found.nodeId !== nodeId || !isHistory) {
    throw new LogError({
      code: "DT_LOG_IDENTITY",
      file: join(directory, NAME),
      expected: describe(clusterId, nodeId, isHistory ? null : historyId),
      found: describe(found.clusterId, found.nodeId, isHistory ? null : found.historyId),
    });
  }
}

function describe(clusterId: string, nodeId: number, historyId: Buffer | null): string {
  const history = historyId === null ? "" : `, history ${historyId.toString("hex")}`;
  return `node ${nodeId} of cluster ${JSON.stringify(clusterId)}${history}`;
}

function encode(identity: KeptIdentity, inode: bigint): Buffer {
  const bytes = Buffer.alloc(FILE_BYTES);
  MAGIC.copy(bytes);
  bytes.writeUInt32BE(identity.level === 0 ? FIRST_VERSION : FORMAT_VERSION, 8);
  bytes.writeUInt32BE(identity.nodeId, 12);
  identity.storeId.copy(bytes, 16);
  bytes.writeUInt32BE(Buffer.byteLength(identity.clusterId), 32);
  bytes.write(identity.clusterId, CLUSTER_AT);
  bytes.writeUInt32BE(identity.starts, STARTS_AT);
  identity.historyId?.copy(bytes, HISTORY_AT);
  bytes.writeUInt32BE(identity.level, LEVEL_AT);
  bytes.write(identity.startIds.join(""), START_IDS_AT, "hex");
  bytes.writeDoubleBE(identity.createdMs, CREATED_AT);
  bytes.writeBigUInt64BE(inode, INODE_AT);
  bytes.writeUInt32BE(crc32(bytes, 0, CRC_AT), CRC_AT);
  return bytes;
}

function decode(bytes: Buffer, path: string): Omit<StoredIdentity, "foundAs"> {
  const isWhole =
    MAGIC.equals(bytes.subarray(0, MAGIC.length)) &&
    crc32(bytes, 0, CRC_AT) === bytes.readUInt32BE(CRC_AT);
  if (!isWhole) {
    const reason = "identity file checksum mismatch";
    throw new LogError({ code: "DT_LOG_CORRUPT", file: path, offset: 0, index: 0, reason });
  }
  checkVersion(path, bytes.readUInt32BE(8), FORMAT_VERSION);
  const clusterEnd = CLUSTER_AT + bytes.readUInt32BE(32);
  const historyId = Buffer.from(bytes.subarray(HISTORY_AT, HISTORY_AT + HISTORY_ID_BYTES));
  return {
    clusterId: bytes.toString("utf8", CLUSTER_AT, clusterEnd),
    nodeId: bytes.readUInt32BE(12),
    storeId: Buffer.from(bytes.subarray(16, 16 + STORE_ID_BYTES)),
    starts: bytes.readUInt32BE(STARTS_AT),
    historyId: historyId.some((byte) => byte !== 0) ? historyId : null,
    level: bytes.readUInt32BE(LEVEL_AT),
    startIds: decodeStartIds(bytes),
    createdMs: bytes.readDoubleBE(CREATED_AT),
    madeAs: bytes.readBigUInt64BE(INODE_AT),
  };
}

function decodeStartIds(bytes: Buffer): string[] {
  const ids: string[] = [];
  for (let at = START_IDS_AT; ids.length < MAX_START_IDS; at += START_ID_BYTES) {
    const id = bytes.toString("hex", at, at + START_ID_BYTES);
    if (/^0*$/.test(id)) {
      break;
    }
    ids.push(id);
  }
  return ids;
}
