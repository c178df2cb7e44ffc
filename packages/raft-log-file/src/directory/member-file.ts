import { crc32 } from "@dt/codec";
import { join } from "node:path";
import { createWhole, openToRead, readToEnd } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { checkVersion } from "../format/log-identity.ts";
import { LogError } from "../log-error.ts";

const FORMAT_VERSION = 1;
const HEAD_BYTES = 16;
const CRC_BYTES = 4;

export interface MemberFileKind {
  readonly name: string;
  /** 8 characters. */
  readonly magic: string;
  readonly valueBytes: number;
}

/** A file with one fixed-length value per member, replaced atomically. Layout in docs/internals/log-format.md. */
export class MemberFile {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #kind: MemberFileKind;
  readonly #values: Map<number, string>;
  #writing: Promise<void> = Promise.resolve();

  private constructor(
    fileSystem: FileSystem,
    directory: string,
    kind: MemberFileKind,
    values: Map<number, string>,
  ) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#kind = kind;
    this.#values = values;
  }

  /** Throws DT_LOG_CORRUPT, DT_LOG_FORMAT and DT_LOG_IO. */
  static async open(
    fileSystem: FileSystem,
    directory: string,
    kind: MemberFileKind,
  ): Promise<MemberFile> {
    const values = await read(fileSystem, join(directory, kind.name), kind);
    return new MemberFile(fileSystem, directory, kind, values);
  }

  /** Returns the value as hexadecimal digits, or null. */
  get(nodeId: number): string | null {
    return this.#values.get(nodeId) ?? null;
  }

  get nodeIds(): number[] {
    return [...this.#values.keys()];
  }

  /** Takes effect immediately and is persisted in the background. */
  set(nodeId: number, value: string): void {
    this.#values.set(nodeId, value);
    // A failure is harmless: the next write includes the value, or it is learned again after a restart.
    this.#writing = this.#writing.then(() => this.#write()).catch(() => {});
  }

  /** Resolves when no write is in flight. */
  close(): Promise<void> {
    return this.#writing;
  }

  async #write(): Promise<void> {
    const file = await createWhole(
      this.#fileSystem,
      join(this.#directory, this.#kind.name),
      encode(this.#values, this.#kind),
    );
    await file.close();
    await this.#fileSystem.syncDirectory(this.#directory);
  }
}

async function read(
  fileSystem: FileSystem,
  path: string,
  kind: MemberFileKind,
): Promise<Map<number, string>> {
  const file = await openToRead(fileSystem, path);
  if (file === null) {
    return new Map();
  }
  try {
    return decode(await readToEnd(file), path, kind);
  } finally {
    await file.close();
  }
}

function encode(
  values: ReadonlyMap<number, string>,
  { magic, valueBytes }: MemberFileKind,
): Buffer {
  const bytes = Buffer.alloc(HEAD_BYTES + (4 + valueBytes) * values.size + CRC_BYTES);
  bytes.write(magic, "latin1");
  bytes.writeUInt32BE(FORMAT_VERSION, 8);
  bytes.writeUInt32BE(values.size, 12);
  let at = HEAD_BYTES;
  for (const [nodeId, value] of values) {
    bytes.writeUInt32BE(nodeId, at);
    bytes.write(value, at + 4, "hex");
    at += 4 + valueBytes;
  }
  bytes.writeUInt32BE(crc32(bytes, 0, at), at);
  return bytes;
}

function decode(
  bytes: Buffer,
  path: string,
  { magic, valueBytes }: MemberFileKind,
): Map<number, string> {
  const end = bytes.length - CRC_BYTES;
  const isWhole =
    end >= HEAD_BYTES &&
    bytes.toString("latin1", 0, magic.length) === magic &&
    crc32(bytes, 0, end) === bytes.readUInt32BE(end);
  if (!isWhole) {
    const reason = "peer file checksum mismatch";
    throw new LogError({ code: "DT_LOG_CORRUPT", file: path, offset: 0, index: 0, reason });
  }
  checkVersion(path, bytes.readUInt32BE(8), FORMAT_VERSION);
  const values = new Map<number, string>();
  for (let at = HEAD_BYTES; at + 4 + valueBytes <= end; at += 4 + valueBytes) {
    values.set(bytes.readUInt32BE(at), bytes.toString("hex", at + 4, at + 4 + valueBytes));
  }
  return values;
}
