/** A text replacement in the built code. */
export interface Patch {
  /** Relative to the package's `dist/src`. */
  readonly file: string;
  /** Must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

/** Throws if the patch no longer applies and must be updated. */
export function applyPatch(text: string, { file, find, replace }: Patch): string {
  const count = text.split(find).length - 1;
  if (count !== 1) {
    throw new Error(`expected 1 match in ${file}, but found ${count}: ${find}`);
  }
  return text.replace(find, () => replace);
}
