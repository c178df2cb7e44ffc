import type { Cluster, GroupRow } from "@dt/console/answers";

export interface WantedGroups {
  /** A group id, `node 3`, or a substring of the kind or of a problem. Empty matches all groups. */
  readonly find: string;
  readonly limit: number;
}

/** Filters, sorts and limits the groups for one page. */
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
