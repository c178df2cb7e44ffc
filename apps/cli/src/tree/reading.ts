import type { TreeProblem } from "./tree.ts";

/** The options for reading a document, and the diagnostics collected while reading it. */
export interface Reading {
  /** Separates the segments of a key in `.properties` and `.env`; null when a key is one segment. */
  readonly keySeparator: string | null;
  /** Errors that make the document unusable. */
  readonly problems: TreeProblem[];
  /** Warnings for the document's author. */
  readonly notes: string[];
  /** Numbers that are stored in another spelling. They are summarized in one note. */
  readonly respelled: string[];
}

export function startReading(
  problems: TreeProblem[] = [],
  { keySeparator = null }: Partial<Reading> = {},
): Reading {
  return { keySeparator, problems, notes: [], respelled: [] };
}
