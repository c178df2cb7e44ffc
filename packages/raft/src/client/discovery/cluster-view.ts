import type { LookupFunction } from "node:net";
import { ignore } from "@dt/codec/internal";
import { startsHistory } from "../../core/history.ts";
import { addressText } from "../../core/membership/address-text.ts";
import { Role } from "../../core/output.ts";
import { RaftError } from "../../errors.ts";
import type { GroupStatus, StatusReply } from "../../gen/raft.ts";
import { decodeMembers, encodeGroupId, saysDeleted } from "../../transport/handlers/locate.ts";
import { LOCATE_COMMAND } from "../../transport/wire/commands.ts";
import { NO_GROUPS } from "../../transport/wire/status-codec.ts";
import type { GroupRoute } from "../call/client-call.ts";
import { ClusterNodes, hasAddress } from "./cluster-nodes.ts";
import { EndpointNames } from "./endpoint-names.ts";
import { askStatus, type Endpoint, type Link } from "./link.ts";
import type { Links } from "./links.ts";
import { LocalReplicas } from "./local-replicas.ts";

const LOCATE_MS = 1000;
/** The timeout of the queries for local replicas and for the list of nodes. */
const STATUS_MS = 2000;

/** The routes that follow the view. */
interface Routing {
  routes(): Iterable<GroupRoute>;
  /** Stops routing to a link that has moved or is gone. */
  leave(link: Link): void;
}

export interface ViewOptions {
  readonly zone: string | undefined;
  readonly lookup: LookupFunction | undefined;
  readonly refreshMs: number;
  /** The timeout of a refresh's queries. */
  readonly timeoutMs: number;
}

/** The members in a group's latest known configuration. */
interface KnownMembers {
  /** The configuration's log index. */
  readonly index: number;
  readonly endpoints: readonly Endpoint[];
  readonly names: ReadonlySet<string>;
}

/**
 * What a client knows about its cluster. It learns from every status response that the client receives. It also
 * polls each leader periodically, or the other members if the leader does not respond.
 */
export class ClusterView {
  readonly names: EndpointNames;
  readonly nodes: ClusterNodes;
  /** Null for a client without a zone. */
  readonly local: LocalReplicas | null;
  readonly #links: Links;
  readonly #routing: Routing;
  readonly #timeoutMs: number;
  readonly #timer: NodeJS.Timeout;
  readonly #membersOf = new Map<number, KnownMembers>();
  /** The last leader's term, for each group that is no longer in its first history. */
  readonly #terms = new Map<number, Pick<GroupStatus, "term" | "incarnation">>();
  /** Endpoints that belonged to no group at the last refresh. */
  #suspects = new Set<string>();
  /** Groups that none of their members hosted at the last refresh. */
  #orphans = new Set<number>();
  #isClosed = false;

  constructor(links: Links, routing: Routing, { zone, lookup, refreshMs, timeoutMs }: ViewOptions) {
    this.#links = links;
    this.#routing = routing;
    this.#timeoutMs = timeoutMs;
    const ask = ({ endpoint }: Link, groupIds = NO_GROUPS): Promise<StatusReply> =>
      this.ask(endpoint, groupIds, STATUS_MS);
    this.names = new EndpointNames(links, lookup, (link) => routing.leave(link));
    this.nodes = new ClusterNodes(links, (link) => ask(link).catch(ignore));
    this.local = zone === undefined ? null : new LocalReplicas(zone, links, ask, refreshMs);
    this.#timer = setInterval(() => void this.#refresh(), refreshMs);
    this.#timer.unref();
  }

  close(): void {
    this.#isClosed = true;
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

  /** Queries a node for these groups, and notes its status. Rejects if it does not respond. */
  async ask(
    endpoint: Endpoint,
    groupIds: ReadonlySet<number>,
    timeoutMs: number,
  ): Promise<StatusReply> {
    if (this.#isClosed) {
      throw new RaftError({ code: "DT_RAFT_CLIENT_CLOSED" });
    }
    const { client } = this.#links.to(endpoint);
    await client.awaitConnection();
    const reply = await askStatus(client, groupIds, timeoutMs);
    this.note(reply);
    return reply;
  }

  /** Looks for further nodes, because a search has reached none that serves the group. */
  findNodes(groupId: number): void {
    // A recovery can move a group away from all the nodes that the client uses.
    const isStranded = !this.#links.all().some(({ client }) => client.isConnected);
    if (!this.#membersOf.has(groupId) || isStranded) {
      this.nodes.reach(groupId);
    }
  }

  /** Asks the connected nodes where a group is hosted. Resolves with null if it was removed. Never rejects. */
  async locate(groupId: number): Promise<Endpoint[] | null> {
    const results = await Promise.allSettled(
      this.#links
        .all()
        .filter(({ client }) => client.isConnected)
        .map(({ client }) =>
          client.call(LOCATE_COMMAND, 0, LOCATE_MS, encodeGroupId, groupId, decodeMembers),
        ),
    );
    const found = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
    this.names.checkMembers(found);
    const isDeleted = results.some(
      (each) => each.status === "rejected" && saysDeleted(each.reason),
    );
    return isDeleted && found.length === 0 ? null : found;
  }

  /** A leader of a new history replaces the known one, which may still accept writes. */
  #noteLeader({ groupId, term, incarnation }: GroupStatus): void {
    if (startsHistory(this.#terms.get(groupId)?.term ?? 0, term)) {
      for (const route of this.#routing.routes()) {
        route.leader = route.groupId === groupId ? null : route.leader;
      }
    }
    this.#terms.set(groupId, { term, incarnation });
  }

  /** Updates the view from a node's status. */
  note(reply: StatusReply): void {
    this.#links.noteTimeouts(reply);
    this.nodes.note(reply);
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
      members.forEach((member) => this.#links.learn(member));
      this.names.checkMembers(members);
    }
  }

  /** Never rejects. A node that does not respond is queried again at the next refresh. */
  async #refresh(): Promise<void> {
    const leaders = new Map<string, Endpoint>();
    const others = new Map<string, Endpoint>();
    const routes = [...this.#routing.routes()];
    for (const { leader } of routes) {
      if (leader !== null) {
        leaders.set(leader.name, leader.endpoint);
      }
    }
    // Request only the groups in use, because a node may host thousands of others.
    const groupIds = new Set([...routes.map(({ groupId }) => groupId), ...this.#membersOf.keys()]);
    const responded = await this.#poll(leaders, groupIds);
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
    const responses = new Map([...responded, ...(await this.#poll(others, groupIds))]);
    this.#forgetGroups(responses);
    this.#forgetNodes();
    if (responses.size === 0) {
      this.nodes.refresh();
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
  async #poll(
    endpoints: ReadonlyMap<string, Endpoint>,
    groupIds: ReadonlySet<number>,
  ): Promise<Map<string, Set<number>>> {
    const responses = new Map<string, Set<number>>();
    await Promise.all(
      [...endpoints].map(async ([name, endpoint]) => {
        try {
          const reply = await this.ask(endpoint, groupIds, this.#timeoutMs);
          const serving = reply.groups.map(({ groupId }) => groupId);
          responses.set(name, new Set([...serving, ...reply.idleGroups]));
        } catch {
          // The next refresh retries.
        }
      }),
    );
    return responses;
  }

  /** Drops the discovered nodes that have belonged to no group for a full interval. They complete or reject their pending calls promptly. */
  #forgetNodes(): void {
    const suspects = new Set<string>();
    for (const name of this.#links.learned()) {
      const isMember = [...this.#membersOf.values()].some(({ names }) => names.has(name));
      if (isMember || (this.#membersOf.size === 0 && !this.nodes.isDispensable(name))) {
        continue;
      }
      const gone = this.#suspects.has(name) ? this.#links.remove(name) : null;
      if (gone === null) {
        suspects.add(name);
      } else {
        this.#routing.leave(gone);
        void gone.client.close();
      }
    }
    this.#suspects = suspects;
  }
}

function isLeading({ role, stoppedCode }: GroupStatus): boolean {
  return role === Role.leader && stoppedCode === "";
}
