/** Appends its body, and responds with the index. */
export const APPEND = 256;
/** Allows the compaction of entries before the index in its body. */
export const RETAIN = 257;
/** Responds with the committed entries from the index in its body, as JSON. */
export const READ = 258;

export interface Page {
  readonly texts: readonly string[];
  readonly nextIndex: number;
}
