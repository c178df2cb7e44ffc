import type { TreeProblem } from "./tree.ts";

/** The options for reading a document, and the diagnostics collected while reading it. */
export interface Reading {
  /** Treat YAML's `<<` as a merge key instead of an ordinary key. */
  readonly mergeKeys: boolean;
  /** Separates the segments of a key in `.properties` and `.env`; null when a key is one segment. */
  readonly keySeparator: string | null;
  /** Errors that make the document unusable. */
  readonly problems: TreeProblem[];
  /** Warnings for the document's author. */
  readonly notes: string[];
  /** Hints that are only shown on a terminal. */
  readonly hints: string[];
}

export function startReading(
  problems: TreeProblem[] = [],
  { mergeKeys = false, keySeparator = null }: Partial<Reading> = {},
): Reading {
  return { mergeKeys, keySeparator, problems, notes: [], hints: [] };
}
