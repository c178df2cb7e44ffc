/** The unit that a simulated disk writes atomically. */
export const SECTOR_BYTES = 512;
/** A durable write syncs whole pages. */
const PAGE_BYTES = 4096;
const PAGE_SECTORS = PAGE_BYTES / SECTOR_BYTES;

/** Decides what survives of a sector that was written but not synced. */
export interface SectorChoices {
  /** Whether the sector survives. */
  readonly sectors: (sector: number) => boolean;
  /** Which version since the last sync survives, where 0 is the oldest. Default: the newest. */
  readonly version?: (count: number) => number;
}

/** The sector contents at the start of a sync, which it makes durable. */
export type SyncedSectors = ReadonlyMap<number, Buffer>;

/** A simulated file with its cached and its durable contents. */
export class DiskInode {
  static #made = 0n;
  /** Preserved across crashes and clones. */
  readonly number: bigint;
  #cached: Buffer = Buffer.alloc(0);
  #size = 0;
  #durable: Buffer = Buffer.alloc(0);
  #durableSize = 0;
  /** The versions of each sector since it was last durable, oldest first. */
  readonly #dirty = new Map<number, Buffer[]>();

  constructor(number = ++DiskInode.#made) {
    this.number = number;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns a view that is valid until the next write. */
  content(): Buffer {
    return this.#cached.subarray(0, this.#size);
  }

  /** Like `content`, for the bytes that any power loss keeps. */
  durableContent(): Buffer {
    return this.#durable.subarray(0, this.#durableSize);
  }

  /** Replaces the contents durably. */
  replace(content: Buffer): void {
    this.#cached = Buffer.from(content);
    this.#size = content.length;
    this.#durable = Buffer.from(content);
    this.#durableSize = content.length;
    this.#dirty.clear();
  }

  /** Copies `[start, end)` of `from` into the cache. */
  write(from: Buffer, start: number, end: number, position: number): void {
    if (start === end) {
      return;
    }
    this.#size = Math.max(this.#size, position + (end - start));
    this.#cached = grown(this.#cached, this.#size);
    from.copy(this.#cached, position, start, end);
    const first = Math.floor(position / SECTOR_BYTES);
    const last = Math.floor((position + (end - start) - 1) / SECTOR_BYTES);
    const begin = first * SECTOR_BYTES;
    const copy = Buffer.from(
      this.#cached.subarray(begin, Math.min(this.#size, (last + 1) * SECTOR_BYTES)),
    );
    for (let sector = first; sector <= last; sector++) {
      const at = sector * SECTOR_BYTES - begin;
      const version = copy.subarray(at, at + SECTOR_BYTES);
      const versions = this.#dirty.get(sector);
      if (versions === undefined) {
        this.#dirty.set(sector, [version]);
      } else {
        versions.push(version);
      }
    }
  }

  /** Truncates the file durably. */
  truncate(bytes: number): void {
    const dirty = [...this.#dirty].filter(([sector]) => (sector + 1) * SECTOR_BYTES <= bytes);
    this.#dirty.clear();
    for (const [sector, versions] of dirty) {
      this.#dirty.set(sector, versions);
    }
    this.#cached.fill(0, Math.min(bytes, this.#size));
    this.#size = Math.min(this.#size, bytes);
    this.#durable.fill(0, Math.min(bytes, this.#durableSize));
    this.#durableSize = Math.min(this.#durableSize, bytes);
  }

  /** Captures the dirty sectors of the pages that hold `[start, end)`, for `endSync`. */
  beginSync(start: number, end: number): SyncedSectors {
    const first = Math.floor(start / PAGE_BYTES) * PAGE_SECTORS;
    const behind = Math.ceil(end / PAGE_BYTES) * PAGE_SECTORS;
    const synced = new Map<number, Buffer>();
    for (const [sector, versions] of this.#dirty) {
      if (sector >= first && sector < behind) {
        synced.set(sector, versions.at(-1) as Buffer);
      }
    }
    return synced;
  }

  endSync(synced: SyncedSectors): void {
    for (const [sector, content] of synced) {
      const versions = this.#dirty.get(sector) ?? [];
      const at = versions.indexOf(content);
      // Otherwise an overlapping sync has already stored this version or a later one.
      if (at >= 0) {
        this.#store(sector, content);
        versions.splice(0, at + 1);
        if (versions.length === 0) {
          this.#dirty.delete(sector);
        }
      }
    }
  }

  /** Returns the file after a power loss. It extends to the last surviving sector. */
  afterCrash(choices: SectorChoices): DiskInode {
    const inode = new DiskInode(this.number);
    inode.#durable = Buffer.from(this.durableContent());
    inode.#durableSize = this.#durableSize;
    for (const [sector, versions] of this.#dirty) {
      if (choices.sectors(sector)) {
        const version = choices.version?.(versions.length) ?? versions.length - 1;
        inode.#store(sector, versions[version] as Buffer);
      }
    }
    inode.#cached = Buffer.from(inode.#durable.subarray(0, inode.#durableSize));
    inode.#size = inode.#durableSize;
    return inode;
  }

  /** Marks unsynced data as clean, so that it stays in the cache but never reaches the disk. */
  forgetDirtySectors(): void {
    this.#dirty.clear();
  }

  clone(): DiskInode {
    const inode = new DiskInode(this.number);
    inode.replace(this.#durable.subarray(0, this.#durableSize));
    inode.#cached = Buffer.from(this.content());
    inode.#size = this.#size;
    for (const [sector, versions] of this.#dirty) {
      inode.#dirty.set(sector, [...versions]);
    }
    return inode;
  }

  #store(sector: number, content: Buffer): void {
    const at = sector * SECTOR_BYTES;
    this.#durableSize = Math.max(this.#durableSize, at + content.length);
    this.#durable = grown(this.#durable, this.#durableSize);
    content.copy(this.#durable, at);
  }
}

/** Returns a buffer of at least `size` with the same contents, padded with zeros. */
function grown(buffer: Buffer, size: number): Buffer {
  if (size <= buffer.length) {
    return buffer;
  }
  const larger = Buffer.alloc(Math.max(size, buffer.length * 2));
  buffer.copy(larger);
  return larger;
}
