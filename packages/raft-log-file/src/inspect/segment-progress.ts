import { listSegments, segmentsPath } from "../directory/log-directory.ts";
import type { FileSystem } from "../fs/file-system.ts";

/** The progress of a scan over the segments of several logs. */
export interface SegmentProgress {
  readonly doneSegments: number;
  /** The number of segments at the start. Some may turn out to be leftovers, which are not scanned. */
  readonly segments: number;
}

/** A progress callback that is called after each segment. */
export type OnSegment = (progress: SegmentProgress) => void;

/** Counts completed segments and reports the progress after each. */
export class SegmentCounter {
  readonly #segments: number;
  readonly #onProgress: OnSegment;
  #done = 0;

  private constructor(segments: number, onProgress: OnSegment) {
    this.#segments = segments;
    this.#onProgress = onProgress;
  }

  /** Creates a counter for these group directories. A directory that cannot be listed counts as empty. */
  static async over(
    fileSystem: FileSystem,
    groupDirectories: readonly string[],
    onProgress: OnSegment,
  ): Promise<SegmentCounter> {
    let segments = 0;
    for (const directory of groupDirectories) {
      const listing = await listSegments(fileSystem, segmentsPath(directory)).catch(() => null);
      segments += listing?.segments.length ?? 0;
    }
    return new SegmentCounter(segments, onProgress);
  }

  readonly add = (): void => {
    this.#done++;
    this.#onProgress({ doneSegments: this.#done, segments: this.#segments });
  };
}
