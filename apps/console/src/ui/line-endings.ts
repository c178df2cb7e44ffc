const ENDING = /\r\n|\r|\n/gu;

/** Returns the text as a text area reports it. */
export function withLineFeeds(text: string): string {
  return text.replaceAll(ENDING, "\n");
}

/** Restores line endings after an edit. An unchanged line keeps its own, and the others get the most common one. */
export function withEndingsOf(original: string, edited: string): string {
  if (!original.includes("\r")) {
    return edited;
  }
  const endings = [...(original.match(ENDING) ?? [])];
  const count = (ending: string): number => endings.filter((each) => each === ending).length;
  const [common = "\n"] = ["\r\n", "\n", "\r"].toSorted((a, b) => count(b) - count(a));
  const lines = original.split(ENDING);
  const unused = Map.groupBy(endings, (_, at) => lines[at]);
  const restored = edited
    .split("\n")
    .map((line, at, all) =>
      at === all.length - 1 ? line : line + (unused.get(line)?.shift() ?? common),
    )
    .join("");
  // A CR before an empty line that ends with LF would merge the two endings.
  return withLineFeeds(restored) === edited ? restored : edited.replaceAll("\n", common);
}
