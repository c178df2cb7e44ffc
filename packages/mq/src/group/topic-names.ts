/** The wildcard, which matches zero or more characters. Topic names cannot contain it. */
const ANY = "*";

/** Whether a topic matches one of the names or patterns. Deterministic, so all replicas agree. */
export function isNamed(topic: string, names: readonly string[]): boolean {
  return matcherOf(names)(topic);
}

/** `isNamed` for many topics. */
export function matcherOf(names: readonly string[]): (topic: string) => boolean {
  const exact = new Set(names);
  const patterns = [...exact].filter(isPattern).map((name) => name.split(ANY));
  return (topic) => exact.has(topic) || patterns.some((parts) => fits(topic, parts));
}

/** Whether the name is a pattern, which also matches future topics. */
export function isPattern(name: string): boolean {
  return name.includes(ANY);
}

/** `parts` are the two or more strings around the wildcards of a pattern. */
function fits(topic: string, parts: readonly string[]): boolean {
  const first = parts[0] as string;
  const last = parts.at(-1) as string;
  if (!topic.startsWith(first) || !topic.endsWith(last)) {
    return false;
  }
  let at = first.length;
  for (let index = 1; index < parts.length - 1; index++) {
    const part = parts[index] as string;
    const found = topic.indexOf(part, at);
    if (found < 0) {
      return false;
    }
    at = found + part.length;
  }
  return at + last.length <= topic.length;
}
