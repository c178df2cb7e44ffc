// Hot path: per write. Bench: bench/store.bench.ts. No closures.
import { bisect } from "@dt/codec/internal";
import { ChangePage, PAGE_CHANGES } from "./change-page.ts";

const PAGE_SHIFT: number = Math.log2(PAGE_CHANGES);
const MAX_SPARE_PAGES = 256;

/** Changes, numbered from 0. They are appended at the end and can be removed from either end. */
export class ChangeLog {
  /** The numbers of the oldest retained change and of the next change. */
  begin = 0;
  end = 0;
  readonly #pages: ChangePage[] = [];
  /** Number of the first slot of `#pages[0]`. */
  #pagesBegin = 0;
  /** The page of `end`, unless `end` starts a page. With thousands of small trees, `#pages` is not in the CPU cache. */
  #last: ChangePage | null = null;
  /** Empty pages for reuse. */
  readonly #spares: ChangePage[] = [];

  /** Allocates a change and returns its page. Its slot is `slotOf(end - 1)`. */
  push(): ChangePage {
    const number = this.end++;
    if (slotOf(number) === 0) {
      if ((number - this.#pagesBegin) >> PAGE_SHIFT === this.#pages.length) {
        this.#pages.push(this.#spares.pop() ?? new ChangePage());
      }
      this.#last = this.pageOf(number);
    }
    return this.#last as ChangePage;
  }

  /** Allocates `count` changes in an empty log. */
  reserve(count: number): void {
    while (this.end < count) {
      this.push();
    }
  }

  pageOf(number: number): ChangePage {
    return this.#pages[(number - this.#pagesBegin) >> PAGE_SHIFT] as ChangePage;
  }

  revisionOf(number: number): number {
    return this.pageOf(number).revisionOf(slotOf(number));
  }

  dropFirst(): void {
    this.begin++;
    if (slotOf(this.begin) === 0) {
      const page = this.#pages.shift() as ChangePage;
      if (this.#spares.length < MAX_SPARE_PAGES) {
        this.#spares.push(page);
      }
      this.#pagesBegin = this.begin;
    }
  }

  dropLast(): void {
    this.end--;
    this.#last = this.pageOf(this.end);
    this.#last.clear(slotOf(this.end));
  }

  /** Returns the number of the first change at or after `revision`, searching from `begin`. */
  search(revision: number, begin: number): number {
    return bisect(begin, this.end, (change) => this.revisionOf(change) < revision);
  }
}

/** Returns the slot of a change within its page. */
export function slotOf(number: number): number {
  return number & (PAGE_CHANGES - 1);
}
