/** A character class of the no-break, wide and zero-width spaces that come with text copied from a web page. */
export const ODD_SPACE: string = String.raw`[\u00a0\u2000-\u200b\u202f\u205f\u2060\u3000\ufeff]`;

/** Parsers treat such a space as a letter, so the file is often valid, and means something else. */
export function describeOddSpace(line: number): string {
  return `line ${line}: a no-break or other Unicode space is read as part of a key or value; replace it with an ordinary space`;
}
