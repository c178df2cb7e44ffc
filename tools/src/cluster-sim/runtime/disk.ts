import { basename, dirname, join } from "node:path";
import { DiskDirectory, DiskInode } from "@dt/raft-log-file/internal";
import type { CrashChoices } from "@dt/raft-log-file/testing";
import { randomCrash } from "@dt/raft-log-file/testing/internal";
import type { SimRandom } from "@dt/raft/testing";
import { systemError } from "./system-error.ts";
import type { World } from "./world.ts";

export type DiskNode = DiskInode | DiskDirectory;

export interface OpenFile {
  readonly node: DiskNode;
  /** The path at which it was opened. */
  readonly path: string;
  readonly isDurable: boolean;
}

/** A file system with a page cache. Its calls take no time; `node/files.ts` adds that. */
export class Disk {
  isFull = false;
  /** The groups of which a fault has destroyed durable data. */
  readonly damagedGroups: Set<number> = new Set();
  /** Called after each operation that changes what a power loss can leave. */
  onChange: ((operation: "sync" | "rename" | "remove", path: string) => void) | null = null;
  /** Added to each sync. */
  stallMs = 0;
  /** By inode number, the position of a sector that fails reads until it is written. */
  readonly badSectors: Map<bigint, number> = new Map();
  /** The code with which all reads of a file fail, or null. */
  readErrorOf: (file: DiskInode) => string | null = () => null;
  readonly #world: World;
  readonly #random: SimRandom;
  readonly #syncMs: number;
  #root = new DiskDirectory();

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random(`disk ${world.nextId()}`);
    this.#syncMs = this.#random.pick([0.5, 3, 15]);
    this.makeDirectory("/tmp");
    this.#root.sync();
  }

  latencyMs(isSync: boolean): number {
    return isSync
      ? this.stallMs + this.#random.between(0.1, this.#syncMs)
      : this.#random.between(0.02, 0.2);
  }

  losePower(): void {
    this.#root = this.#root.afterCrash(randomCrash(this.#random, this.#random.pick([0, 0.5, 1])));
  }

  /** Replaces the contents with what a power loss would now leave of another disk. */
  copyAfterCrash(original: Disk, choices: CrashChoices): void {
    this.#root = original.#root.afterCrash(choices);
  }

  find(path: string, view: "names" | "durableNames" = "names"): DiskNode | undefined {
    let node: DiskNode | undefined = this.#root;
    for (const name of path.split("/")) {
      if (name !== "") {
        node = node instanceof DiskDirectory ? node[view].get(name) : undefined;
      }
    }
    return node;
  }

  /** The synced bytes of each file in a directory whose synced path matches. */
  durableFiles(path: string, pattern: RegExp): Buffer[] {
    const directory = this.find(path, "durableNames");
    return [...(directory instanceof DiskDirectory ? directory.durableNames : [])].flatMap(
      ([name, node]) =>
        node instanceof DiskInode && pattern.test(name) ? [node.durableContent()] : [],
    );
  }

  get(path: string): DiskNode {
    return this.find(path) ?? raise("ENOENT", path);
  }

  file(path: string): DiskInode {
    const node = this.get(path);
    return node instanceof DiskInode ? node : raise("EISDIR", path);
  }

  directory(path: string): DiskDirectory {
    const node = this.get(path);
    return node instanceof DiskDirectory ? node : raise("ENOTDIR", path);
  }

  /** The paths of all files below a directory. Empty if it does not exist. */
  filesIn(path: string): string[] {
    const node = this.find(path);
    if (node instanceof DiskDirectory) {
      return [...node.names.keys()].flatMap((name) => this.filesIn(join(path, name)));
    }
    return node === undefined ? [] : [path];
  }

  create(path: string): DiskInode {
    return this.link(path, new DiskInode(BigInt(this.#world.nextId())));
  }

  makeDirectory(path: string): void {
    this.link(path, new DiskDirectory());
  }

  link<T extends DiskNode>(path: string, node: T): T {
    if (this.find(path) !== undefined) {
      raise("EEXIST", path);
    }
    this.directory(dirname(path)).change((names) => names.set(basename(path), node));
    return node;
  }

  remove(path: string): void {
    requireEmpty(this.get(path), path);
    this.directory(dirname(path)).change((names) => names.delete(basename(path)));
    this.onChange?.("remove", path);
  }

  rename(from: string, to: string): void {
    const node = this.get(from);
    const [source, target] = [this.directory(dirname(from)), this.directory(dirname(to))];
    requireEmpty(this.find(to), to);
    if (source === target) {
      source.change((names) => {
        names.delete(basename(from));
        names.set(basename(to), node);
      });
    } else {
      source.change((names) => names.delete(basename(from)));
      target.change((names) => names.set(basename(to), node));
      // A power loss must not separate the two changes.
      source.sync();
      target.sync();
    }
    this.onChange?.("rename", to);
  }

  read(file: DiskInode, into: Uint8Array, position: number): number {
    const code = this.readErrorOf(file);
    if (code !== null) {
      raise(code, "read");
    }
    if (this.#hasBadSector(file, position, into.length)) {
      this.#world.tellOnce("a read of the bad sector fails");
      raise("EIO", "read");
    }
    return file.content().copy(into, 0, Math.min(position, file.size));
  }

  write(file: DiskInode, bytes: Buffer, position: number): void {
    if (this.isFull && position + bytes.length > file.size) {
      raise("ENOSPC", "write");
    }
    if (this.#hasBadSector(file, position, bytes.length)) {
      this.badSectors.delete(file.number);
    }
    file.write(bytes, 0, bytes.length, position);
  }

  /** Stores a file durably and creates its directories, as an operator would. */
  install(path: string, content: string | Buffer): void {
    this.#installDirectory(dirname(path));
    (this.find(path) === undefined ? this.create(path) : this.file(path)).replace(
      Buffer.from(content),
    );
    this.directory(dirname(path)).sync();
  }

  #installDirectory(path: string): void {
    if (this.find(path) === undefined) {
      this.#installDirectory(dirname(path));
      this.makeDirectory(path);
      this.directory(dirname(path)).sync();
    }
  }

  #hasBadSector(file: DiskInode, position: number, length: number): boolean {
    const bad = this.badSectors.get(file.number) ?? -1;
    return bad >= position && bad < position + length;
  }
}

function requireEmpty(node: DiskNode | undefined, path: string): void {
  if (node instanceof DiskDirectory && node.names.size > 0) {
    raise("ENOTEMPTY", path);
  }
}

function raise(code: string, subject: string): never {
  throw systemError(code, subject);
}
