import { startProgress, type Progress } from "../progress.ts";
import { watched } from "../snapshot/save.ts";
import type { Terminal } from "../terminal.ts";
import type { SentPart } from "./sending-node.ts";

/** How far a group is saved: bytes of its snapshot, or entries where its log is saved, too. */
export class PartProgress {
  readonly #progress: Progress;
  /** Up to where the entries are saved; null where bytes count. */
  #index: number | null;

  constructor({ stderr }: Terminal, groupId: number, first: SentPart) {
    const { endIndex, byteLength } = "head" in first ? first.head : first.entries;
    const start = "head" in first ? first.head.index : first.entries.firstIndex - 1;
    const isAlone = start === endIndex;
    this.#index = isAlone ? null : start;
    const total = isAlone ? byteLength : endIndex - start;
    this.#progress = startProgress(stderr, `group ${groupId}`, total);
  }

  /** The content of a part that is written next. */
  watch(part: SentPart): AsyncIterable<Buffer> {
    if (this.#index === null) {
      return watched(part.content, this.#progress);
    }
    const next = "head" in part ? part.head.index : part.entries.lastIndex;
    this.#progress.advance(next - this.#index);
    this.#index = next;
    return part.content;
  }

  stop(): void {
    this.#progress.stop();
  }
}
