import type { TopicInfo } from "../command/topics.ts";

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

/** Finds topics without a request. */
export interface TopicLookup {
  /** Returns null if the topic does not exist. */
  find(name: string): TopicInfo | null;
  all(): readonly TopicInfo[];
}

export function lookupOf(topics: readonly TopicInfo[]): TopicLookup {
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  return { find: (name) => byName.get(name) ?? null, all: () => topics };
}

/** Returns the existing topics that match these names and patterns. */
export function topicsNamed(names: Iterable<string>, topics: TopicLookup): TopicInfo[] {
  const wanted = [...new Set(names)];
  const isWanted = matcherOf(wanted);
  return wanted.some(isPattern)
    ? topics.all().filter(({ name }) => isWanted(name))
    : wanted.flatMap((name) => topics.find(name) ?? []);
}
