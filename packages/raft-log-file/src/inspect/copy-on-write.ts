import { basename, dirname, join, resolve } from "node:path";
import { errorCodeOf } from "@dt/codec/internal";
import { readInto } from "../fs/file-io.ts";
import type { Done, FileSystem, OpenMode, StoredFile, Transferred } from "../fs/file-system.ts";
import { PatchedContent } from "./patched-content.ts";

/** Above the inode numbers that local file systems use. */
const FIRST_FILE_NUMBER = 1n << 62n;

/** A file or a directory. One that was only looked up may not exist in the base file system. */
class Entry {
  /** Its path in the base file system; null for one that exists only in memory. */
  readonly origin: string | null;
  /** Created under this name or renamed to it, so it exists regardless of the base file system. */
  isAdded = false;
  /** Null for a name that was removed. */
  readonly children = new Map<string, Entry | null>();
  readonly content = new PatchedContent();
  fileNumber = 0n;

  constructor(origin: string | null) {
    this.origin = origin;
  }
}

/**
 * A file system that reads from `base` and keeps every change in memory. It only ever opens files of `base` for reading and
 * lists its directories. It holds the bytes that were written to it, except runs of zeros, and never a copy of a whole file.
 */
export class CopyOnWriteFileSystem implements FileSystem {
  readonly #base: FileSystem;
  readonly #roots = new Entry("");
  #nextFileNumber = FIRST_FILE_NUMBER;

  constructor(base: FileSystem) {
    this.#base = base;
  }

  async open(path: string, mode: OpenMode): Promise<StoredFile> {
    if (mode === "create" && !(await this.#create(path))) {
      throw systemError("EEXIST", path);
    }
    const entry = this.#require(path);
    const original = entry.origin === null ? null : await this.#base.open(entry.origin, "read");
    return new PatchedFile(entry, original);
  }

  makeDirectory(path: string): Promise<boolean> {
    return this.#create(path);
  }

  async list(path: string): Promise<string[]> {
    const { origin, children } = this.#require(path);
    const names = new Set(origin === null ? [] : await this.#base.list(origin));
    for (const [name, child] of children) {
      if (child === null) {
        names.delete(name);
      } else if (child.isAdded) {
        names.add(name);
      }
    }
    return [...names];
  }

  async rename(from: string, to: string): Promise<void> {
    const entry = await this.#requireExisting(from);
    await this.#requireExisting(dirname(to));
    this.#set(from, null);
    this.#set(to, entry);
  }

  async remove(path: string): Promise<void> {
    await this.#requireExisting(path);
    this.#set(path, null);
  }

  async removeDirectory(path: string): Promise<void> {
    if ((await this.list(path)).length > 0) {
      throw systemError("ENOTEMPTY", path);
    }
    this.#set(path, null);
  }

  async syncDirectory(path: string): Promise<void> {
    await this.#requireExisting(path);
  }

  /** Returns false if the name exists. */
  async #create(path: string): Promise<boolean> {
    if (await this.#exists(path)) {
      return false;
    }
    await this.#requireExisting(dirname(path));
    if (this.#find(path)?.isAdded === true) {
      return false; // A concurrent call created it.
    }
    const entry = new Entry(null);
    entry.fileNumber = this.#nextFileNumber++;
    this.#set(path, entry);
    return true;
  }

  #set(path: string, entry: Entry | null): void {
    if (entry !== null) {
      entry.isAdded = true;
    }
    this.#require(dirname(path)).children.set(basename(path), entry);
  }

  /** Returns null if the in-memory changes show that the path does not exist. */
  #find(given: string): Entry | null {
    const path = resolve(given);
    const isRoot = dirname(path) === path;
    const parent = isRoot ? this.#roots : this.#find(dirname(path));
    const name = isRoot ? path : basename(path);
    if (parent !== null && parent.origin !== null && !parent.children.has(name)) {
      parent.children.set(name, new Entry(join(parent.origin, name)));
    }
    return parent?.children.get(name) ?? null;
  }

  #require(path: string): Entry {
    const entry = this.#find(path);
    if (entry === null) {
      throw systemError("ENOENT", path);
    }
    return entry;
  }

  async #requireExisting(path: string): Promise<Entry> {
    if (!(await this.#exists(path))) {
      throw systemError("ENOENT", path);
    }
    return this.#require(path);
  }

  async #exists(path: string): Promise<boolean> {
    const entry = this.#find(path);
    if (entry === null || entry.isAdded || entry.origin === null) {
      return entry !== null;
    }
    const { origin } = entry;
    try {
      await this.#base.open(origin, "read").then(
        (file) => file.close(),
        () => this.#base.list(origin), // Not every file system opens a directory.
      );
      return true;
    } catch (error) {
      // Any other error implies that the path exists.
      return errorCodeOf(error) !== "ENOENT";
    }
  }
}

class PatchedFile implements StoredFile {
  readonly #entry: Entry;
  readonly #original: StoredFile | null;

  constructor(entry: Entry, original: StoredFile | null) {
    this.#entry = entry;
    this.#original = original;
  }

  read(into: Buffer, start: number, end: number, position: number, done: Transferred): void {
    const { content } = this.#entry;
    const wanted = Math.min(end - start, content.originalBytes - position);
    const reading =
      this.#original === null || wanted <= 0
        ? Promise.resolve(0)
        : readInto(this.#original, into, start, start + wanted, position);
    reading.then(
      (bytes) => done(null, content.apply(into.subarray(start, end), position, bytes)),
      (error: Error) => done(error, 0),
    );
  }

  write(from: Buffer, start: number, end: number, position: number, done: Transferred): void {
    this.writev([from.subarray(start, end)], position, done);
  }

  writev(buffers: readonly Buffer[], position: number, done: Transferred): void {
    let written = 0;
    for (const buffer of buffers) {
      this.#entry.content.write(buffer, position + written);
      written += buffer.length;
    }
    setImmediate(done, null, written);
  }

  sync(done: Done): void {
    setImmediate(done, null);
  }

  truncate(bytes: number, done: Done): void {
    this.#entry.content.truncate(bytes);
    setImmediate(done, null);
  }

  async size(): Promise<number> {
    return this.#entry.content.sizeOver((await this.#original?.size()) ?? 0);
  }

  async fileNumber(): Promise<bigint> {
    return (await this.#original?.fileNumber()) ?? this.#entry.fileNumber;
  }

  async close(): Promise<void> {
    await this.#original?.close();
  }
}

function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code, path });
}
