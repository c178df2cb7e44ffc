// `node:fs` on the disk of the current process. The product's `nodeFileSystem` and its directory lock run on it unchanged.
import { constants, readFileSync as readRealFile } from "node:fs";
import { basename, dirname, join } from "node:path";
import { Readable } from "node:stream";
import type { DiskInode } from "@dt/raft-log-file/internal";
import { current } from "../runtime/context.ts";
import { systemError } from "../runtime/system-error.ts";
import type { Disk, DiskNode, OpenFile } from "../runtime/disk.ts";

type Options = {
  recursive?: boolean;
  force?: boolean;
  flush?: boolean;
  withFileTypes?: boolean;
  bigint?: boolean;
};

const { O_CREAT, O_DSYNC, O_EXCL } = constants;
const STDOUT = 1;
const BLOCKS = 4096;

const disk = (): Disk => current().host.disk;

function opened(descriptor: number): OpenFile {
  const file = current().files.get(descriptor);
  if (file === undefined) {
    throw systemError("EBADF", String(descriptor));
  }
  return file;
}

const inodeOf = (descriptor: number): DiskInode => opened(descriptor).node as DiskInode;

function wait(isSync: boolean): Promise<void> {
  return new Promise((resolve) => void current().after(disk().latencyMs(isSync), resolve));
}

function delayed<A extends unknown[], R>(call: (...args: A) => R): (...args: A) => Promise<R> {
  return (...args) => wait(false).then(() => call(...args));
}

function withCallback<A extends unknown[]>(
  call: (...args: A) => Promise<unknown>,
): (...args: unknown[]) => void {
  return (...args) => {
    const done = args.pop() as (error: unknown, result: unknown) => void;
    void call(...(args as A)).then(
      (result) => done(null, result),
      (error: unknown) => done(error, 0),
    );
  };
}

function statOf(node: DiskNode, { bigint }: Options = {}): object {
  const { size, number } = "size" in node ? node : { size: 0, number: 0n };
  return {
    size,
    blocks: Math.ceil(size / 512),
    ino: bigint === true ? number : Number(number),
    mode: 0o700,
    isFile: () => "size" in node,
    isDirectory: () => "names" in node,
    isSymbolicLink: () => false,
  };
}

function openSync(path: string, flags: string | number = "r"): number {
  const has = (letters: RegExp, bit: number): boolean =>
    typeof flags === "string" ? letters.test(flags) : (flags & bit) !== 0;
  const isNew = has(/x/u, O_EXCL) || (has(/[wa]/u, O_CREAT) && !existsSync(path));
  const node = isNew ? disk().create(path) : disk().get(path);
  if (flags === "w") {
    disk().file(path).truncate(0);
  }
  const descriptor = STDOUT + current().world.nextId();
  current().files.set(descriptor, { node, path, isDurable: has(/s/u, O_DSYNC) });
  return descriptor;
}

function closeSync(descriptor: number): void {
  opened(descriptor);
  current().files.delete(descriptor);
}

/** Returns a function that makes durable what was written until now. */
function beginSync(node: DiskNode, start: number = 0, end: number = Infinity): () => void {
  if ("names" in node) {
    return () => node.sync();
  }
  const sectors = node.beginSync(start, end);
  return () => node.endSync(sectors);
}

async function sync(descriptor: number, start?: number, end?: number): Promise<void> {
  const { node, path } = opened(descriptor);
  await wait(true).then(beginSync(node, start, end));
  disk().onChange?.("sync", path);
}

async function write(descriptor: number, bytes: Buffer, position: number): Promise<number> {
  await wait(false);
  disk().write(inodeOf(descriptor), bytes, position);
  if (opened(descriptor).isDurable) {
    await sync(descriptor, position, position + bytes.length);
  }
  return bytes.length;
}

const read = delayed(
  (descriptor: number, into: Buffer, at: number, length: number, position: number) =>
    disk().read(inodeOf(descriptor), into.subarray(at, at + length), position),
);
const truncate = delayed((descriptor: number, size: number) => inodeOf(descriptor).truncate(size));
const existsSync = (path: string): boolean => disk().find(path) !== undefined;
const statSync = (path: string): object => statOf(disk().get(path));

function fstatSync(descriptor: number, options?: Options): object {
  return descriptor === STDOUT ? { isFile: () => true } : statOf(opened(descriptor).node, options);
}

const positions = new WeakMap<OpenFile, number>();

/** Continues where the last call ended. Like `readFileSync`, it has no faults. */
function readSync(descriptor: number, into: Buffer): number {
  const position = positions.get(opened(descriptor)) ?? 0;
  const count = inodeOf(descriptor).content().copy(into, 0, position);
  positions.set(opened(descriptor), position + count);
  return count;
}

function readFileSync(path: string | URL, encoding?: BufferEncoding): Buffer | string {
  // The product reads its own manifests by URL.
  const content =
    path instanceof URL ? readRealFile(path) : Buffer.from(disk().file(path).content());
  return encoding === undefined ? content : content.toString(encoding);
}

function writeFileSync(path: string, content: string | Buffer, { flush }: Options = {}): void {
  closeSync(openSync(path, "w"));
  disk().write(disk().file(path), Buffer.from(content), 0);
  if (flush === true) {
    beginSync(disk().file(path))();
  }
}

function mkdirSync(path: string, options: Options = {}): string | undefined {
  if (options.recursive === true && existsSync(path)) {
    return undefined;
  }
  const first = options.recursive === true ? mkdirSync(dirname(path), options) : undefined;
  disk().makeDirectory(path);
  return first ?? path;
}

function readdirSync(path: string, { recursive, withFileTypes }: Options = {}): unknown[] {
  const names = [...disk().directory(path).names.keys()];
  const paths = recursive === true ? disk().filesIn(path) : names.map((name) => join(path, name));
  return paths.map((each) =>
    withFileTypes === true
      ? { ...statSync(each), name: basename(each), parentPath: dirname(each) }
      : each.slice(join(path, "/").length),
  );
}

/** Removes one file at a time, so that a crash can interrupt it. */
async function rm(path: string, options: Options = {}): Promise<void> {
  const node = disk().find(path);
  for (const name of options.recursive === true && node !== undefined && "names" in node
    ? [...node.names.keys()]
    : []) {
    await rm(join(path, name), options);
  }
  await wait(false);
  if (options.force !== true || existsSync(path)) {
    disk().remove(path);
  }
}

function rmSync(path: string, options: Options = {}): void {
  const node = disk().find(path);
  if (options.recursive === true && node !== undefined && "names" in node) {
    [...node.names.keys()].forEach((name) => rmSync(join(path, name), options));
  }
  if (options.force !== true || node !== undefined) {
    disk().remove(path);
  }
}

async function* chunksOf(path: string): AsyncGenerator<Buffer | string> {
  yield await delayed(readFileSync)(path);
}

function handleOf(fd: number): object {
  return {
    close: delayed(() => closeSync(fd)),
    [Symbol.asyncDispose]: delayed(() => closeSync(fd)),
    stat: delayed(() => fstatSync(fd)),
    sync: () => sync(fd),
    truncate: (size: number) => truncate(fd, size),
    writeFile: (content: string | Buffer) => write(fd, Buffer.from(content), inodeOf(fd).size),
    read: async (...args: [Buffer, number, number, number]) => ({
      bytesRead: await read(fd, ...args),
    }),
  };
}

export const FS_PROMISES: object = {
  rm,
  open: delayed((path: string, flags?: string | number) => handleOf(openSync(path, flags))),
  mkdir: delayed(mkdirSync),
  readdir: delayed(readdirSync),
  readFile: delayed(readFileSync),
  writeFile: delayed(
    (path: string, content: string | Buffer | AsyncIterable<Buffer>, options?: Options) =>
      typeof content === "object" && Symbol.asyncIterator in content
        ? Readable.from(content)
            .toArray()
            .then((chunks) => writeFileSync(path, Buffer.concat(chunks), options))
        : writeFileSync(path, content, options),
  ),
  stat: delayed(statSync),
  lstat: delayed(statSync),
  rename: delayed((from: string, to: string) => disk().rename(from, to)),
  link: delayed((from: string, to: string) => disk().link(to, disk().file(from))),
  copyFile: delayed((from: string, to: string) => writeFileSync(to, readFileSync(from))),
  unlink: delayed((path: string) => disk().file(path) && disk().remove(path)),
  rmdir: delayed((path: string) => disk().directory(path) && disk().remove(path)),
  statfs: delayed(() => ({
    type: 0,
    bsize: 4096,
    blocks: BLOCKS,
    bavail: disk().isFull ? 0 : BLOCKS,
  })),
};

export const FS: object = {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  writeFileSync,
  createReadStream: (path: string) => Readable.from(chunksOf(path)),
  fsyncSync: (descriptor: number) => beginSync(opened(descriptor).node)(),
  mkdtempSync: (prefix: string) => mkdirSync(prefix + current().world.nextId()),
  writeSync(_stdout: number, bytes: Buffer): number {
    current().onOutput(bytes.toString());
    return bytes.length;
  },
  open: withCallback(delayed(openSync)),
  close: withCallback(delayed(closeSync)),
  fstat: withCallback(delayed(fstatSync)),
  fdatasync: withCallback(sync),
  ftruncate: withCallback(truncate),
  read: withCallback(read),
  write: withCallback(
    (descriptor: number, from: Buffer, at: number, length: number, position: number) =>
      write(descriptor, from.subarray(at, at + length), position),
  ),
  writev: withCallback((descriptor: number, buffers: Buffer[], position: number) =>
    write(descriptor, Buffer.concat(buffers), position),
  ),
};
