import type { TreeProblem } from "./tree.ts";

/** The options for reading a document, and the diagnostics collected while reading it. */
export interface Reading {
  /** The encoding of a file without a byte order mark. Null means UTF-8, for a caller that has no `--encoding`. */
  readonly encoding: string | null;
  /** Separates the segments of a key in `.properties` and `.env`; null when a key is one segment. */
  readonly keySeparator: string | null;
  /** Stores each number in its shortest form, and not as it is spelled. */
  readonly normalizeNumbers: boolean;
  /** Whether the destination records the type of a value beside its text, as a release does. */
  readonly keepsTypes: boolean;
  /** Errors that make the document unusable. */
  readonly problems: TreeProblem[];
  /** Warnings for the document's author. */
  readonly notes: string[];
  /** The positions of the numbers that are not in their shortest form. They are summarized in one note. */
  readonly respelled: string[];
}

export function startReading(
  problems: TreeProblem[] = [],
  {
    encoding = null,
    keySeparator = null,
    normalizeNumbers = false,
    keepsTypes = false,
  }: Partial<Reading> = {},
): Reading {
  return {
    encoding,
    keySeparator,
    normalizeNumbers,
    keepsTypes,
    problems,
    notes: [],
    respelled: [],
  };
}
