import type { NodeId } from "../../core/message.ts";
import type { Member } from "../../node/group-config.ts";

interface KnownAddress {
  readonly member: Member;
  /** The number of groups that use this address. */
  groupCount: number;
}

export interface AddressChange {
  /** Addresses that no group used before. */
  readonly added: readonly Member[];
  /** Nodes that no longer belong to any group. */
  readonly gone: readonly NodeId[];
}

/** The addresses of the other members of all groups. Groups can disagree about a node while its address is changing. */
export class KnownAddresses {
  readonly #ownId: NodeId;
  readonly #membersOf = new Map<number, readonly Member[]>();
  readonly #nodes = new Map<NodeId, Map<string, KnownAddress>>();

  constructor(ownId: NodeId) {
    this.#ownId = ownId;
  }

  membersOf(groupId: number): readonly Member[] {
    return this.#membersOf.get(groupId) ?? [];
  }

  of(nodeId: NodeId): readonly Member[] {
    return Array.from(this.#nodes.get(nodeId)?.values() ?? [], ({ member }) => member);
  }

  /** Sets a group's members. Pass none when the group is removed. */
  set(groupId: number, members: readonly Member[]): AddressChange {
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

  /** Returns true if this is the first group to use the address. */
  #count(member: Member): boolean {
    if (!this.#isElsewhere(member)) {
      return false;
    }
    const addresses = this.#nodes.get(member.nodeId) ?? new Map<string, KnownAddress>();
    this.#nodes.set(member.nodeId, addresses);
    const knownAddress = addresses.get(addressName(member)) ?? { member, groupCount: 0 };
    addresses.set(addressName(member), knownAddress);
    return knownAddress.groupCount++ === 0;
  }

  #discount(member: Member): void {
    const addresses = this.#nodes.get(member.nodeId);
    const knownAddress = addresses?.get(addressName(member));
    if (addresses === undefined || knownAddress === undefined || --knownAddress.groupCount > 0) {
      return;
    }
    addresses.delete(addressName(member));
    if (addresses.size === 0) {
      this.#nodes.delete(member.nodeId);
    }
  }
}

export function isSameAddress(a: Member, b: Member): boolean {
  return a.host === b.host && a.port === b.port;
}

function addressName({ host, port }: Member): string {
  return `${host}:${port}`;
}
