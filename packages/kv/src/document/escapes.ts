/** JSON allows these characters unescaped, but YAML, terminals and line-based tools do not. */
const UNSEEN = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/gu;

/** Escapes invisible characters in JSON or YAML text, which must have them inside double quotes. */
export function escapeUnseen(text: string): string {
  return text.replace(UNSEEN, unicodeEscape);
}

/** Escapes one UTF-16 code unit for JSON, YAML and properties files. */
export function unicodeEscape(unit: string): string {
  return String.raw`\u` + unit.charCodeAt(0).toString(16).padStart(4, "0");
}
