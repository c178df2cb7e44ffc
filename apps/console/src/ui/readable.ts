/** A string, an empty object or array, a punctuation mark, or a number or literal. */
const TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/gu;
const MAX_DEPTH = 40;

/** Indents JSON. It keeps every token as it is, because parsing would round numbers, reorder keys and drop repeated ones. */
export function readable(text: string): string {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  let depth = 0;
  const newLine = (step: number): string =>
    `\n${"  ".repeat(Math.min(MAX_DEPTH, (depth += step)))}`;
  return Array.from(text.matchAll(TOKEN), ([token]) => {
    switch (token) {
      case "{":
      case "[":
        return token + newLine(1);
      case "}":
      case "]":
        return newLine(-1) + token;
      case ",":
        return token + newLine(0);
      default:
        return token === ":" ? ": " : token;
    }
  }).join("");
}
