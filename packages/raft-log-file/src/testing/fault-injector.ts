import type { Done, FileSystem, OpenMode, StoredFile, Transferred } from "../fs/file-system.ts";
import { type Operation, type OperationKind, systemError } from "./disk-operation.ts";

/** A fault for selected calls. It is plain data, so it can be sent to another process. */
export interface InjectedFault {
  readonly operation: OperationKind;
  /** Matches only paths that contain this string. Default: all paths. */
  readonly path?: string;
  /** The number of matching calls that succeed before the fault starts. Default 0. */
  readonly after?: number;
  /** The number of affected calls. Default: all later ones. */
  readonly count?: number;
  /** Matches only writes that extend the file, to simulate a full disk. */
  readonly isGrowth?: boolean;
  /** Delays the call by this many milliseconds. */
  readonly delayMs?: number;
  /** Blocks the call until the faults are cleared. */
  readonly isHeld?: boolean;
  /** Fails the call with this errno name, such as EIO, without executing it. */
  readonly error?: string;
  /** Limits a read or write to this many bytes. */
  readonly shortTo?: number;
}

/** Shared by all open handles of a file. */
interface FileSize {
  bytes: number;
}

interface ActiveFault {
  readonly fault: InjectedFault;
  seen: number;
}

/** A file system wrapper that injects faults. For tests and benchmarks with real processes and disks. */
export class FaultInjector implements FileSystem {
  readonly #inner: FileSystem;
  #active: ActiveFault[] = [];
  readonly #sizes = new Map<string, FileSize>();
  readonly #held: (() => void)[] = [];
  /** The number of calls that were affected by a fault. */
  hits = 0;

  constructor(inner: FileSystem) {
    this.#inner = inner;
  }

  /** Adds a fault. If several match a call, the earliest one applies. */
  inject(fault: InjectedFault): void {
    this.#active.push({ fault, seen: 0 });
  }

  /** Removes all faults and releases the blocked calls. */
  clear(): void {
    this.#active = [];
    this.#held.splice(0).forEach((resume) => resume());
  }

  /** Calls `then` after the fault's delay or hold. */
  delay(fault: InjectedFault | null, then: () => void): void {
    if (fault?.isHeld === true) {
      this.#held.push(then);
    } else if (fault?.delayMs === undefined) {
      then();
    } else {
      setTimeout(then, fault.delayMs);
    }
  }

  async open(path: string, mode: OpenMode): Promise<StoredFile> {
    await this.#pass("open", path);
    const file = await this.#inner.open(path, mode);
    const size = this.#sizes.get(path) ?? { bytes: 0 };
    size.bytes = await file.size();
    this.#sizes.set(path, size);
    return new InjectedFile(this, path, size, file, mode === "durable");
  }

  async makeDirectory(path: string): Promise<boolean> {
    await this.#pass("makeDirectory", path);
    return this.#inner.makeDirectory(path);
  }

  async list(path: string): Promise<string[]> {
    await this.#pass("list", path);
    return this.#inner.list(path);
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#pass("rename", from);
    await this.#inner.rename(from, to);
    const size = this.#sizes.get(from);
    this.#sizes.delete(from);
    if (size !== undefined) {
      this.#sizes.set(to, size);
    }
  }

  async remove(path: string): Promise<void> {
    await this.#pass("remove", path);
    await this.#inner.remove(path);
    this.#sizes.delete(path);
  }

  async removeDirectory(path: string): Promise<void> {
    await this.#pass("remove", path);
    return this.#inner.removeDirectory(path);
  }

  async syncDirectory(path: string): Promise<void> {
    await this.#pass("syncDirectory", path);
    return this.#inner.syncDirectory(path);
  }

  /** Returns the fault for a call, or null. */
  meet(kind: OperationKind, path: string, isGrowth = false): InjectedFault | null {
    for (const active of this.#active) {
      const { operation, path: part = "", after = 0, count = Infinity } = active.fault;
      const isMeant = isGrowth || active.fault.isGrowth !== true;
      if (operation === kind && isMeant && path.includes(part)) {
        const call = active.seen++;
        if (call >= after && call < after + count) {
          this.hits++;
          return active.fault;
        }
      }
    }
    return null;
  }

  #pass(kind: Operation["kind"], path: string): Promise<void> {
    const fault = this.meet(kind, path);
    return new Promise((resolve, reject) => {
      this.delay(fault, () => {
        if (fault?.error === undefined) {
          resolve();
        } else {
          reject(systemError(fault.error, path));
        }
      });
    });
  }
}

class InjectedFile implements StoredFile {
  readonly #injector: FaultInjector;
  readonly #path: string;
  readonly #size: FileSize;
  readonly #inner: StoredFile;
  readonly #isDurable: boolean;

  constructor(
    injector: FaultInjector,
    path: string,
    size: FileSize,
    inner: StoredFile,
    isDurable: boolean,
  ) {
    this.#injector = injector;
    this.#path = path;
    this.#size = size;
    this.#inner = inner;
    this.#isDurable = isDurable;
  }

  read(into: Buffer, start: number, end: number, position: number, done: Transferred): void {
    this.#meet("read", 0, done, (limit) =>
      this.#inner.read(into, start, Math.min(end, start + limit), position, done),
    );
  }

  write(from: Buffer, start: number, end: number, position: number, done: Transferred): void {
    this.#meetWrite(position + (end - start), done, (limit) => {
      this.#inner.write(from, start, Math.min(end, start + limit), position, done);
    });
  }

  writev(buffers: readonly Buffer[], position: number, done: Transferred): void {
    const all = Buffer.concat(buffers);
    this.#meetWrite(position + all.length, done, (limit) => {
      if (limit < all.length) {
        this.#inner.write(all, 0, limit, position, done);
      } else {
        this.#inner.writev(buffers, position, done);
      }
    });
  }

  sync(done: Done): void {
    this.#meet("sync", 0, done, () => this.#inner.sync(done));
  }

  truncate(bytes: number, done: Done): void {
    const cut = this.#inner.truncate?.bind(this.#inner);
    if (cut === undefined) {
      done(systemError("ENOSYS", this.#path));
    } else {
      this.#size.bytes = Math.min(this.#size.bytes, bytes);
      cut(bytes, done);
    }
  }

  size(): Promise<number> {
    return this.#inner.size();
  }

  fileNumber(): Promise<bigint> {
    return this.#inner.fileNumber();
  }

  /** Closes the file even if it reports an error, as operating systems do. */
  async close(): Promise<void> {
    await this.#inner.close();
    await new Promise<void>((resolve, reject) => {
      this.#meet(
        "close",
        0,
        (error) => reject(error as Error),
        () => resolve(),
      );
    });
  }

  /** A durable write is subject to write faults and then to sync faults. */
  #meetWrite(end: number, done: Transferred, act: (limit: number) => void): void {
    if (this.#isDurable) {
      this.#meet("write", end, done, (limit) => this.#meet("sync", 0, done, () => act(limit)));
    } else {
      this.#meet("write", end, done, act);
    }
  }

  #meet(kind: OperationKind, end: number, done: Transferred, act: (limit: number) => void): void {
    const fault = this.#injector.meet(kind, this.#path, end > this.#size.bytes);
    this.#injector.delay(fault, () => {
      if (fault?.error === undefined) {
        this.#size.bytes = Math.max(this.#size.bytes, end);
        act(fault?.shortTo ?? Infinity);
      } else {
        const error = systemError(fault.error, this.#path);
        setImmediate(() => done(error, 0));
      }
    });
  }
}
