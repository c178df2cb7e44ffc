import type { DamagedRange, EntryBatch } from "@dt/raft";
import { basename, dirname } from "node:path";
import { hintPath } from "../directory/log-directory.ts";
import type { StatusFile } from "../directory/status-file.ts";
import { removeIfThere, withFile } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { LogError } from "../log-error.ts";
import { FileCache } from "../read/file-cache.ts";
import { LogReader } from "../read/log-reader.ts";
import { SegmentList } from "../segment/segment-list.ts";
import { keepBrokenFile } from "./broken-file.ts";
import type { DamageSite, SegmentLimit } from "./damage.ts";
import type { OpenedLog } from "./open-log.ts";
import { type FilledGap, keepBroken, rebuildSegment } from "./rebuild-segment.ts";

/**
 * A log with gaps, open for reading its intact entries and for repair. The files are unchanged until the repair.
 * Entries that match the chains at both ends of a gap are the original ones, regardless of which member sends them.
 */
export class DamagedLog {
  readonly status: StatusFile;
  readonly segments: SegmentList;
  readonly reader: LogReader;
  readonly #fileSystem: FileSystem;
  readonly #files: FileCache;
  readonly #superseded: readonly string[];
  #sites: readonly DamageSite[];
  /** The entries received so far for each gap, from its start. */
  readonly #received = new Map<DamageSite, EntryBatch[]>();
  /** The gaps that stay unfilled. */
  readonly #skipped = new Set<DamageSite>();

  constructor(fileSystem: FileSystem, opened: OpenedLog, readerFiles: number) {
    this.#fileSystem = fileSystem;
    this.#files = new FileCache(fileSystem, readerFiles);
    this.#sites = opened.damaged;
    this.#superseded = opened.report.supersededFiles;
    this.status = opened.status;
    this.segments = new SegmentList(opened.segments);
    this.reader = new LogReader(this.segments, this.#files);
  }

  get ranges(): readonly DamagedRange[] {
    return this.#sites.filter((site) => !this.#skipped.has(site));
  }

  /** Gives up on a gap. */
  skip({ firstIndex }: DamagedRange): void {
    for (const site of this.#sites.filter((each) => each.firstIndex === firstIndex)) {
      this.#skipped.add(site);
      this.#received.delete(site);
    }
  }

  /** The error for any operation that requires an intact log. */
  get error(): LogError {
    const { file, offset, firstIndex, reason } = this.#sites[0] as DamageSite;
    return new LogError({ code: "DT_LOG_CORRUPT", file, offset, index: firstIndex, reason });
  }

  /**
   * Accepts entries for a gap, either from its start or continuing earlier ones. Resolves to true
   * when all gaps are filled and the log can be opened. Throws DT_LOG_GAP if the entries do not
   * match the chain at either end, and then discards those received for that gap.
   */
  async fill(batches: readonly EntryBatch[]): Promise<boolean> {
    for (const batch of batches) {
      this.#take(batch);
    }
    const isFull = this.#sites.every((site) => !this.#isOpen(site));
    if (isFull) {
      await this.#files.clear();
      for (const segment of new Set([...this.#received.keys()].map((site) => site.segment))) {
        await this.#rebuild(this.#sites.filter((site) => site.segment === segment));
      }
      await this.close();
    }
    return isFull;
  }

  /**
   * Truncates the log at the first unfilled gap, whose entries no other member has. The truncated data is kept in
   * `.broken` files, and earlier gaps are filled. The log can then be opened. A crash leaves either the gap or a log
   * that ends before it. An earlier gap is then either filled or still detectable from the data after it.
   */
  async cut(): Promise<void> {
    const at = this.#sites.findIndex((site) => this.#isOpen(site));
    const { segment, firstIndex, prevChain, offset } = this.#sites[at] as DamageSite;
    const filled = this.#sites.slice(0, at);
    await this.#files.clear();
    for (const each of new Set(filled.map((site) => site.segment))) {
      if (each !== segment) {
        await this.#rebuild(filled.filter((site) => site.segment === each));
      }
    }
    const dropped = { file: segment.path, offset, endOffset: segment.endOffset };
    await withFile(this.#fileSystem, segment.path, (file) =>
      keepBroken(this.#fileSystem, file, dropped),
    );
    if (this.status.status.markIndex >= firstIndex) {
      // The mark must be cleared before the entries that it covers are removed.
      await this.#clearMark();
    }
    const { all } = this.segments;
    const directory = dirname(segment.path);
    const later = all.slice(all.indexOf(segment) + 1).reverse();
    // Superseded segments go first, or they would become the log again. A hint would claim that a successor was lost.
    for (const path of [
      ...this.#superseded,
      ...[segment, ...later].map((each) => hintPath(each.path)),
    ]) {
      await removeIfThere(this.#fileSystem, path);
      await this.#fileSystem.syncDirectory(directory);
    }
    for (const { path } of later) {
      await keepBrokenFile(this.#fileSystem, directory, basename(path));
    }
    const limit = { index: firstIndex, chain: prevChain };
    const gaps = filled.filter((site) => site.segment === segment);
    await rebuildSegment(
      this.#fileSystem,
      segment,
      limit,
      gaps.map((site) => this.#filled(site)),
    );
    await this.close();
  }

  async close(): Promise<void> {
    await this.#files.close();
    await this.status.close();
  }

  /** Fills gaps that are all in one segment. */
  #rebuild(gaps: readonly DamageSite[]): Promise<void> {
    return rebuildSegment(
      this.#fileSystem,
      (gaps[0] as DamageSite).segment,
      this.#limitOf(gaps),
      gaps.map((site) => this.#filled(site)),
    );
  }

  #take(batch: EntryBatch): void {
    const site = this.#sites.find(
      (each) => batch.firstIndex >= each.firstIndex && batch.firstIndex <= each.lastIndex,
    );
    if (site !== undefined && batch.firstIndex === site.firstIndex) {
      // Another peer is restarting the gap, because the previous one could not supply all of it.
      this.#received.delete(site);
    }
    const expectedIndex = site === undefined ? 0 : this.#nextIndex(site);
    const received = site === undefined ? [] : (this.#received.get(site) ?? []);
    const isNext =
      site !== undefined &&
      batch.firstIndex === expectedIndex &&
      batch.prevChain === (received.at(-1)?.chain ?? site.prevChain) &&
      batch.lastIndex <= site.lastIndex &&
      (batch.lastIndex < site.lastIndex || batch.chain === site.chain);
    if (!isNext) {
      if (site !== undefined) {
        this.#received.delete(site);
      }
      throw new LogError({ code: "DT_LOG_GAP", expectedIndex, index: batch.firstIndex });
    }
    this.#received.set(site, [...received, batch]);
  }

  #clearMark(): Promise<void> {
    return this.status.change((status) => ({ ...status, markIndex: 0, markChain: 0 }));
  }

  #isOpen(site: DamageSite): boolean {
    return !this.#skipped.has(site) && this.#nextIndex(site) <= site.lastIndex;
  }

  #nextIndex(site: DamageSite): number {
    return (this.#received.get(site)?.at(-1)?.lastIndex ?? site.firstIndex - 1) + 1;
  }

  #filled(site: DamageSite): FilledGap {
    return { site, batches: this.#received.get(site) ?? [] };
  }

  /** Returns the required end of the segment with these gaps, or null for the last segment. */
  #limitOf([site]: readonly DamageSite[]): SegmentLimit | null {
    const { all } = this.segments;
    const next = site === undefined ? undefined : all[all.indexOf(site.segment) + 1];
    return next === undefined
      ? null
      : { index: next.header.firstIndex, chain: next.header.prevChain };
  }
}
