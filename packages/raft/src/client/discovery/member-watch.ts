import { Role } from "../../core/output.ts";
import type { GroupStatus, MemberAddress, StatusReply } from "../../gen/raft.ts";
import type { GroupRoute } from "../call/client-call.ts";
import { hasAddress } from "./cluster-nodes.ts";
import type { Endpoint } from "./link.ts";
import { addressText } from "../../core/membership/address-text.ts";
import { startsHistory } from "../../core/history.ts";

export interface MemberWatchEvents {
  routes(): Iterable<GroupRoute>;
  onStatus(reply: StatusReply): void;
  /** The members of a group were reported. */
  onMembers(members: readonly MemberAddress[]): void;
  /** The endpoint has not belonged to any group for a full interval. */
  onGone(name: string): void;
  /** Names of the endpoints that were learned, as opposed to configured. */
  learned(): Iterable<string>;
  /** Whether a learned endpoint may be dropped although the client knows the members of no group. */
  isDispensable(name: string): boolean;
  /** A refresh has received no status. */
  onNoStatus(): void;
  /** Queries a node for these groups. Rejects if it does not respond. */
  status(endpoint: Endpoint, groupIds: ReadonlySet<number>): Promise<StatusReply>;
}

/** The members in a group's latest known configuration. */
interface KnownMembers {
  /** The configuration's log index. */
  readonly index: number;
  readonly endpoints: readonly Endpoint[];
  readonly names: ReadonlySet<string>;
}

/**
 * Tracks membership changes. Periodically polls each leader, or the other members if the leader
 * does not respond, and also uses every status response that the client receives.
 */
export class MemberWatch {
  readonly #events: MemberWatchEvents;
  readonly #timer: NodeJS.Timeout;
  readonly #membersOf = new Map<number, KnownMembers>();
  /** The last leader's term, for each group that is no longer in its first history. */
  readonly #terms = new Map<number, Pick<GroupStatus, "term" | "incarnation">>();
  /** Endpoints that belonged to no group at the last refresh. */
  #suspects = new Set<string>();
  /** Groups that none of their members hosted at the last refresh. */
  #orphans = new Set<number>();

  constructor(events: MemberWatchEvents, refreshMs: number) {
    this.#events = events;
    this.#timer = setInterval(() => void this.#refresh(), refreshMs);
    this.#timer.unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Returns the link names of the group's members, or null if they are unknown. */
  membersOf(groupId: number): ReadonlySet<string> | null {
    return this.#membersOf.get(groupId)?.names ?? null;
  }

  /** Whether a replica is in an earlier history of its group than a leader that the client has seen. */
  isAbandoned({ groupId, term, incarnation }: GroupStatus): boolean {
    const known = this.#terms.get(groupId);
    return (
      known !== undefined && known.incarnation === incarnation && startsHistory(term, known.term)
    );
  }

  /** The terms of a restored cluster may be lower than those before the restore. */
  forgetTerms(): void {
    this.#terms.clear();
  }

  /** A leader of a new history replaces the known one, which may still accept writes. */
  #noteLeader({ groupId, term, incarnation }: GroupStatus): void {
    if (startsHistory(this.#terms.get(groupId)?.term ?? 0, term)) {
      for (const route of this.#events.routes()) {
        route.leader = route.groupId === groupId ? null : route.leader;
      }
    }
    this.#terms.set(groupId, { term, incarnation });
  }

  /** Updates the membership from a node's status. */
  note(reply: StatusReply): void {
    this.#events.onStatus(reply);
    for (const group of reply.groups) {
      const { groupId, configuration, configurationIndex } = group;
      const known = this.#membersOf.get(groupId);
      // Trust a leader even with a lower index, because the group may have been removed and recreated.
      const isOlder = known !== undefined && configurationIndex < known.index && !isLeading(group);
      if (configuration === undefined || isOlder || this.isAbandoned(group)) {
        continue;
      }
      if (isLeading(group) && group.incarnation !== undefined && startsHistory(0, group.term)) {
        this.#noteLeader(group);
      }
      const members = configuration.members.filter(hasAddress);
      this.#membersOf.set(groupId, {
        index: configurationIndex,
        endpoints: members,
        names: new Set(members.map(addressText)),
      });
      this.#events.onMembers(members);
    }
  }

  /** Never rejects. A node that does not respond is queried again at the next refresh. */
  async #refresh(): Promise<void> {
    const leaders = new Map<string, Endpoint>();
    const others = new Map<string, Endpoint>();
    const routes = [...this.#events.routes()];
    for (const { leader } of routes) {
      if (leader !== null) {
        leaders.set(leader.name, leader.endpoint);
      }
    }
    // Request only the groups in use, because a node may host thousands of others.
    const groupIds = new Set([...routes.map(({ groupId }) => groupId), ...this.#membersOf.keys()]);
    const responded = await this.#ask(leaders, groupIds);
    for (const { groupId, leader } of routes) {
      if (leader === null || !responded.has(leader.name)) {
        for (const endpoint of this.#membersOf.get(groupId)?.endpoints ?? []) {
          others.set(addressText(endpoint), endpoint);
        }
      }
    }
    for (const name of leaders.keys()) {
      others.delete(name);
    }
    const responses = new Map([...responded, ...(await this.#ask(others, groupIds))]);
    this.#forgetGroups(responses);
    this.#forget();
    if (responses.size === 0) {
      this.#events.onNoStatus();
    }
  }

  /** Forgets a group when none of its responding members has hosted it for a full interval. */
  #forgetGroups(responses: ReadonlyMap<string, ReadonlySet<number>>): void {
    const orphans = new Set<number>();
    for (const [groupId, { names }] of this.#membersOf) {
      const asked = [...names].flatMap((name) => responses.get(name) ?? []);
      const isMissed = asked.length > 0 && !asked.some((groupIds) => groupIds.has(groupId));
      if (isMissed && this.#orphans.has(groupId)) {
        this.#membersOf.delete(groupId);
        this.#terms.delete(groupId);
      } else if (isMissed) {
        orphans.add(groupId);
      }
    }
    this.#orphans = orphans;
  }

  /** Returns the hosted groups of each node that responded, by link name. */
  async #ask(
    endpoints: ReadonlyMap<string, Endpoint>,
    groupIds: ReadonlySet<number>,
  ): Promise<Map<string, Set<number>>> {
    const responses = new Map<string, Set<number>>();
    await Promise.all(
      [...endpoints].map(async ([name, endpoint]) => {
        try {
          const reply = await this.#events.status(endpoint, groupIds);
          this.note(reply);
          const serving = reply.groups.map(({ groupId }) => groupId);
          responses.set(name, new Set([...serving, ...reply.idleGroups]));
        } catch {
          // The next refresh retries.
        }
      }),
    );
    return responses;
  }

  #forget(): void {
    const suspects = new Set<string>();
    for (const name of this.#events.learned()) {
      const isMember = [...this.#membersOf.values()].some(({ names }) => names.has(name));
      if (isMember || (this.#membersOf.size === 0 && !this.#events.isDispensable(name))) {
        continue;
      }
      if (this.#suspects.has(name)) {
        this.#events.onGone(name);
      } else {
        suspects.add(name);
      }
    }
    this.#suspects = suspects;
  }
}

function isLeading({ role, stoppedCode }: GroupStatus): boolean {
  return role === Role.leader && stoppedCode === "";
}
