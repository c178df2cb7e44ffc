import { Role } from "../../core/output.ts";
import type { GroupStatus, StatusReply } from "../../gen/raft.ts";
import type { GroupRoute } from "../call/client-call.ts";
import type { Endpoint } from "./link.ts";
import { addressText } from "../../core/membership/address-text.ts";

export interface MemberWatchEvents {
  routes(): Iterable<GroupRoute>;
  /** A member is there. */
  onMember(endpoint: Endpoint): void;
  /** This endpoint is of no group any more, and has not been for a whole interval. */
  onGone(name: string): void;
  /** Names of the endpoints that were learned, as opposed to configured. */
  learned(): Iterable<string>;
  /** Asks a node about these groups; rejects when it does not answer. */
  status(endpoint: Endpoint, groupIds: ReadonlySet<number>): Promise<StatusReply>;
}

/** Members of a group, as its newest configuration has them. */
interface KnownMembers {
  /** Where in the log the configuration begins. */
  readonly index: number;
  readonly endpoints: readonly Endpoint[];
  readonly names: ReadonlySet<string>;
}

/**
 * Follows changes of members: asks the leaders now and then, the other members where one does not answer, and takes in what
 * any status says.
 */
export class MemberWatch {
  readonly #events: MemberWatchEvents;
  readonly #timer: NodeJS.Timeout;
  readonly #membersOf = new Map<number, KnownMembers>();
  /** Seen without a group the last time. */
  #suspects = new Set<string>();
  /** Groups of which none of their members knew anything at the last look. */
  #orphans = new Set<number>();

  constructor(events: MemberWatchEvents, refreshMs: number) {
    this.#events = events;
    this.#timer = setInterval(() => void this.#refresh(), refreshMs);
    this.#timer.unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Names of the group's members; null as long as they are not known. */
  membersOf(groupId: number): ReadonlySet<string> | null {
    return this.#membersOf.get(groupId)?.names ?? null;
  }

  /** Takes in what a node says about its groups. */
  note(reply: StatusReply): void {
    for (const group of reply.groups) {
      const { groupId, configuration, configurationIndex } = group;
      const known = this.#membersOf.get(groupId);
      // A leader is right even so: the group may have been removed and begun anew.
      const isOlder = known !== undefined && configurationIndex < known.index && !isLeading(group);
      if (configuration === undefined || isOlder) {
        continue;
      }
      const members = configuration.members.filter(({ host, port }) => host !== "" && port > 0);
      this.#membersOf.set(groupId, {
        index: configurationIndex,
        endpoints: members,
        names: new Set(members.map(addressText)),
      });
      for (const member of members) {
        this.#events.onMember(member);
      }
    }
  }

  /** Never rejects: who does not answer is asked again the next time. */
  async #refresh(): Promise<void> {
    const leaders = new Map<string, Endpoint>();
    const others = new Map<string, Endpoint>();
    const routes = [...this.#events.routes()];
    for (const { leader } of routes) {
      if (leader !== null) {
        leaders.set(leader.name, leader.endpoint);
      }
    }
    // A node may have thousands that nobody here calls.
    const groupIds = new Set([...routes.map(({ groupId }) => groupId), ...this.#membersOf.keys()]);
    const answered = await this.#ask(leaders, groupIds);
    for (const { groupId, leader } of routes) {
      if (leader === null || !answered.has(leader.name)) {
        for (const endpoint of this.#membersOf.get(groupId)?.endpoints ?? []) {
          others.set(addressText(endpoint), endpoint);
        }
      }
    }
    for (const name of leaders.keys()) {
      others.delete(name);
    }
    this.#forgetGroups(new Map([...answered, ...(await this.#ask(others, groupIds))]));
    this.#forget();
  }

  /** A group is gone when the members that answer have not had it for a whole interval. */
  #forgetGroups(answers: ReadonlyMap<string, ReadonlySet<number>>): void {
    const orphans = new Set<number>();
    for (const [groupId, { names }] of this.#membersOf) {
      const asked = [...names].flatMap((name) => answers.get(name) ?? []);
      const isMissed = asked.length > 0 && !asked.some((groupIds) => groupIds.has(groupId));
      if (isMissed && this.#orphans.has(groupId)) {
        this.#membersOf.delete(groupId);
      } else if (isMissed) {
        orphans.add(groupId);
      }
    }
    this.#orphans = orphans;
  }

  /** Returns which of the groups each node has that has answered, by name. */
  async #ask(
    endpoints: ReadonlyMap<string, Endpoint>,
    groupIds: ReadonlySet<number>,
  ): Promise<Map<string, Set<number>>> {
    const answers = new Map<string, Set<number>>();
    await Promise.all(
      [...endpoints].map(async ([name, endpoint]) => {
        try {
          const reply = await this.#events.status(endpoint, groupIds);
          this.note(reply);
          const serving = reply.groups.map(({ groupId }) => groupId);
          answers.set(name, new Set([...serving, ...reply.idleGroups]));
        } catch {
          // Asked again the next time.
        }
      }),
    );
    return answers;
  }

  #forget(): void {
    const suspects = new Set<string>();
    for (const name of this.#events.learned()) {
      const isMember = [...this.#membersOf.values()].some(({ names }) => names.has(name));
      if (isMember || this.#membersOf.size === 0) {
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
