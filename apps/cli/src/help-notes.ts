import { Help } from "commander";

const COLUMNS = 100;

/** Formats paragraphs for `addHelpText("after", ...)`. They also appear in the command line reference. */
export function notes(...paragraphs: readonly string[]): () => string {
  return () => `\n${new Help().boxWrap(paragraphs.join("\n\n"), COLUMNS)}`;
}
