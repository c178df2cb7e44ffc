// Hot path: per write. Bench: bench/store.bench.ts. No closures.
import { ChangePage, PAGE_CHANGES } from "./change-page.ts";

const PAGE_SHIFT: number = Math.log2(PAGE_CHANGES);

/** Changes by number, from 0 on. They come at the end, and go at either end. */
export class ChangeLog {
  /** The oldest change that is here, and the next one to come. */
  begin = 0;
  end = 0;
  readonly #pages: ChangePage[] = [];
  /** Number of the first slot of `#pages[0]`. */
  #pagesBegin = 0;
  /** That of `end`, unless `end` begins a page. Of thousands of small trees, no list of pages is in the processor's caches. */
  #last: ChangePage | null = null;
  /** Pages that are empty again. Like the slabs of records they are never given back. */
  readonly #spares: ChangePage[] = [];

  /** Makes room for a change: `slotOf(end - 1)` of this page. */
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

  /** Makes room for so many changes in an empty log. */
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
      this.#spares.push(this.#pages.shift() as ChangePage);
      this.#pagesBegin = this.begin;
    }
  }

  dropLast(): void {
    this.end--;
    this.#last = this.pageOf(this.end);
    this.#last.clear(slotOf(this.end));
  }

  /** Number of the first change of `revision` or a later one, from `begin` on. */
  search(revision: number, begin: number): number {
    let low = begin;
    let high = this.end;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.revisionOf(middle) < revision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}

/** Where a change is on its page. */
export function slotOf(number: number): number {
  return number & (PAGE_CHANGES - 1);
}
