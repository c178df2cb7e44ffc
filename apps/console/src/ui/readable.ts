/** Pretty-prints JSON. */
export function readable(text: string): string {
  if (!/^\s*[[{]/u.test(text)) {
    return text;
  }
  try {
    return JSON.stringify(JSON.parse(text), null, 2);
  } catch {
    return text;
  }
}
