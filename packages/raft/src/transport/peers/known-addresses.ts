import type { NodeId } from "../../core/message.ts";
import type { Member } from "../../node/group-config.ts";

interface Place {
  readonly member: Member;
  /** That name it. */
  groupCount: number;
}

export interface PlaceChange {
  /** Places that no group has named before. */
  readonly added: readonly Member[];
  /** Nodes that no group names any more. */
  readonly gone: readonly NodeId[];
}

/** Where the other members of all groups are. Groups that disagree about a node are in the middle of a move. */
export class KnownPlaces {
  readonly #ownId: NodeId;
  readonly #membersOf = new Map<number, readonly Member[]>();
  readonly #nodes = new Map<NodeId, Map<string, Place>>();

  constructor(ownId: NodeId) {
    this.#ownId = ownId;
  }

  membersOf(groupId: number): readonly Member[] {
    return this.#membersOf.get(groupId) ?? [];
  }

  of(nodeId: NodeId): readonly Member[] {
    return Array.from(this.#nodes.get(nodeId)?.values() ?? [], ({ member }) => member);
  }

  /** The members of a group from now on; none when the group is gone. */
  set(groupId: number, members: readonly Member[]): PlaceChange {
    const before = this.membersOf(groupId);
    if (members.length === 0) {
      this.#membersOf.delete(groupId);
    } else {
      this.#membersOf.set(groupId, members);
    }
    const added = members.filter((member) => this.#count(member));
    before.forEach((member) => this.#discount(member));
    const gone = before.map(({ nodeId }) => nodeId).filter((nodeId) => !this.#nodes.has(nodeId));
    return { added, gone };
  }

  #isElsewhere({ nodeId, host }: Member): boolean {
    return nodeId !== this.#ownId && host !== "";
  }

  /** Whether it is the first group that names the place. */
  #count(member: Member): boolean {
    if (!this.#isElsewhere(member)) {
      return false;
    }
    const places = this.#nodes.get(member.nodeId) ?? new Map<string, Place>();
    this.#nodes.set(member.nodeId, places);
    const place = places.get(placeName(member)) ?? { member, groupCount: 0 };
    places.set(placeName(member), place);
    return place.groupCount++ === 0;
  }

  #discount(member: Member): void {
    const places = this.#nodes.get(member.nodeId);
    const place = places?.get(placeName(member));
    if (places === undefined || place === undefined || --place.groupCount > 0) {
      return;
    }
    places.delete(placeName(member));
    if (places.size === 0) {
      this.#nodes.delete(member.nodeId);
    }
  }
}

export function isSamePlace(a: Member, b: Member): boolean {
  return a.host === b.host && a.port === b.port;
}

function placeName({ host, port }: Member): string {
  return `${host}:${port}`;
}
