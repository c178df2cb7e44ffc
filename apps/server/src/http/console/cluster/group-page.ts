import type { Cluster, GroupRow } from "@dt/console/answers";

export interface WantedGroups {
  /** By number, `node 3`, or a part of the kind or of a problem; empty for all. */
  readonly find: string;
  readonly limit: number;
}

/** What a page shows of many groups. */
export function pageOf(
  groups: readonly GroupRow[],
  { find, limit }: WantedGroups,
): Pick<Cluster, "groups" | "groupCount"> {
  const text = find.trim().toLowerCase();
  const found = groups.filter((group) => matches(group, text));
  const sorted = found.toSorted((a, b) => a.spare - b.spare || a.groupId - b.groupId);
  return { groups: sorted.slice(0, limit), groupCount: found.length };
}

function matches({ groupId, kind, outlook, problems, voters }: GroupRow, text: string): boolean {
  const node = /^node (\d+)$/u.exec(text)?.[1];
  if (node !== undefined) {
    return voters.includes(Number(node));
  }
  return /^\d+$/u.test(text)
    ? groupId === Number(text)
    : [kind, outlook.advice, ...problems.map(({ reason }) => reason)].some((each) =>
        each.toLowerCase().includes(text),
      );
}
