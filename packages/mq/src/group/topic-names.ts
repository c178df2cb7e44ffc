/** The wildcard, which matches zero or more characters. Topic names cannot contain it. */
const ANY = "*";

/** Whether a topic matches one of the names or patterns. Deterministic, so all replicas agree. */
export function isNamed(topic: string, names: readonly string[]): boolean {
  return names.includes(topic) || names.some((name) => name.includes(ANY) && fits(topic, name));
}

/** Whether the name is a pattern, which also matches future topics. */
export function isPattern(name: string): boolean {
  return name.includes(ANY);
}

function fits(topic: string, pattern: string): boolean {
  const [first = "", ...others] = pattern.split(ANY);
  const last = others.pop() ?? "";
  let at = first.length;
  for (const part of others) {
    const found = topic.indexOf(part, at);
    if (found < 0) {
      return false;
    }
    at = found + part.length;
  }
  return topic.startsWith(first) && topic.endsWith(last) && at + last.length <= topic.length;
}
