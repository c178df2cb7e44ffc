import {
  Counters,
  RpcClient,
  Status,
  type ClientOptions,
  type ClientTls,
  type Connection,
} from "@dt/rpc";
import type { NodeId } from "../../core/message.ts";
import type { Logger } from "../../node/logger.ts";
import type { Member } from "../../node/group-config.ts";
import { MEMBER_ADDRESS_COMMAND } from "../wire/commands.ts";
import { isSameAddress, KnownAddresses } from "./known-addresses.ts";
import { type NeededLevel, rejectLevel } from "../handshake/level-check.ts";
import { type MemberRejection, MemberRejections } from "./member-rejections.ts";
import { MEMBER_ROLE, rejectMember } from "../handshake/membership-check.ts";
import { BUILD_CAPABILITIES, featuresOf, levelOf } from "../handshake/peer-features.ts";
import { encodeLeaderHint } from "../wire/status-codec.ts";
import { storeCapabilities } from "../handshake/store-check.ts";
import type { StoreRegistry } from "../handshake/store-registry.ts";

export interface MemberLinksConfig {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** 32 hexadecimal digits, new for each start. */
  readonly processId: string;
  /** Where others reach this node: told to everybody that it connects to. */
  readonly address: { readonly host: string; readonly port: number };
  /** This node starts its cluster with others, see history-check.ts. */
  readonly isFounding?: boolean | undefined;
  /** Which data directory each member had. */
  readonly stores?: StoreRegistry | undefined;
  /** For the connections to the other members; see @dt/rpc. */
  readonly rpc: Omit<ClientOptions, "address" | "identity">;
}

export interface MemberLink {
  readonly member: Member;
  readonly client: RpcClient;
  /** For what must not wait behind entries and snapshots: another connection to the same node. */
  readonly urgent: RpcClient;
  /** Of performance.now(), when it was first dialed. */
  readonly sinceMs: number;
  /** What the node announced in its newest handshake: bits of `Feature`. */
  features: number;
  /** The largest frame that the node receives; Infinity before the first connection. */
  maxFrameBytes: number;
  /** The highest level that it announced there. */
  level: number;
  /** Of no group: it called, and is answered. */
  isGuest: boolean;
}

export interface LinkEvents {
  /** The connection to the node has ended. */
  onLost(peer: NodeId): void;
  /** The node has refused a message: it does not have the group, not yet or not any more. */
  onGroupMissing(peer: NodeId, groupId: number): void;
}

const NO_LEVEL: NeededLevel = { groupId: 0, level: 0 };

/** Nodes of no group that are answered at the same time; the one that has been here longest goes first. */
const MAX_GUESTS = 32;

/** A member that was not found for so long is looked for where else it may be. */
const TRY_MS = 1000;

/**
 * The connections to other nodes, dialed by this one: to every member of a group, as the groups say, and to nodes
 * that called without being one, such as the leader that adds this node, or a member that was removed and has to be
 * told.
 */
export class MemberLinks {
  /** Of all connections, also those that have ended. */
  readonly counters: Counters = new Counters();
  readonly #config: MemberLinksConfig;
  readonly #logger: Logger;
  readonly #events: LinkEvents;
  /** Few: found by looking at each. */
  readonly #links: MemberLink[] = [];
  readonly #addresses: KnownAddresses;
  /** Where members have said that they are, which groups may not know yet. */
  readonly #announced = new Map<NodeId, Member>();
  /** Of the groups that work at one above 0. */
  readonly #levels = new Map<number, number>();
  readonly #closing = new Set<Promise<void>>();
  readonly #rejections: MemberRejections;
  /** How the next connection is made. */
  #rpc: MemberLinksConfig["rpc"];
  #isClosed = false;
  /** Of `whenDisconnected`, while somebody waits. */
  #disconnected: PromiseWithResolvers<void> | null = null;

  constructor(config: MemberLinksConfig, logger: Logger, events: LinkEvents) {
    this.#config = config;
    this.#addresses = new KnownAddresses(config.nodeId);
    this.#rpc = config.rpc;
    this.#logger = logger;
    this.#rejections = new MemberRejections(logger);
    this.#events = events;
  }

  /** The connection to a node, or null when there is none to be had. */
  to(nodeId: NodeId): MemberLink | null {
    for (const link of this.#links) {
      if (link.member.nodeId === nodeId) {
        return link;
      }
    }
    return null;
  }

  /** Members without a connection because one of both refuses the other. */
  refusals(): MemberRejection[] {
    return this.#rejections.list();
  }

  /** The members of a group from now on; none when the group is gone. */
  setMembers(groupId: number, members: readonly Member[]): void {
    const { added, gone } = this.#addresses.set(groupId, members);
    if (members.length === 0) {
      this.#levels.delete(groupId);
    }
    if (this.#isClosed) {
      return;
    }
    for (const nodeId of gone) {
      this.#announced.delete(nodeId);
      const link = this.to(nodeId);
      if (link !== null) {
        this.#keepAsGuest(link);
      }
    }
    for (const member of added) {
      const link = this.to(member.nodeId);
      if (link === null) {
        this.#links.push(this.#dial(member, false));
      } else {
        link.isGuest = false;
        this.#moveTo(member, link);
      }
    }
  }

  /** A connection that works stays: the group that names another place may be behind. */
  #moveTo(member: Member, link: MemberLink): void {
    if (!isSameAddress(member, link.member) && !link.client.isConnected) {
      this.#drop(link);
      this.#links.push(this.#dial(member, link.isGuest));
    }
  }

  /** The level of a group: connections to members that know less end, and are refused from now on. */
  setLevel(groupId: number, level: number): void {
    this.#levels.set(groupId, level);
    for (const { nodeId } of this.#addresses.membersOf(groupId)) {
      const link = this.to(nodeId);
      if (link !== null && link.client.isConnected && link.level < level) {
        this.#drop(link);
        this.#links.push(this.#dial(link.member, link.isGuest));
      }
    }
  }

  /** Resolves as soon as no other node is connected. */
  whenDisconnected(): Promise<void> {
    this.#disconnected ??= Promise.withResolvers<void>();
    const { promise } = this.#disconnected;
    this.#notifyDisconnected();
    return promise;
  }

  #notifyDisconnected(): void {
    if (this.#disconnected !== null && !this.#links.some(({ client }) => client.isConnected)) {
      this.#disconnected.resolve();
      this.#disconnected = null;
    }
  }

  /** What a node has to know for the groups that it is a member of. */
  neededLevel(nodeId: NodeId): NeededLevel {
    let needed = NO_LEVEL;
    for (const [groupId, level] of this.#levels) {
      const isMember = (): boolean =>
        this.#addresses.membersOf(groupId).some((member) => member.nodeId === nodeId);
      if (level > needed.level && isMember()) {
        needed = { groupId, level };
      }
    }
    return needed;
  }

  /** What a node knows that is asked to become a member; null when it does not answer. */
  async levelOf(member: Member): Promise<number | null> {
    try {
      this.onCaller(member);
      const link = this.to(member.nodeId);
      await link?.client.connect();
      return link?.client.isConnected === true ? link.level : null;
    } catch {
      // It does not answer, or nobody can dial such an address: whoever adds it will hear.
      return null;
    }
  }

  /** A node has called and says where it is; it is who it says it is. */
  onCaller(caller: Member): void {
    if (this.#isClosed || caller.nodeId === this.#config.nodeId) {
      return;
    }
    const known = this.to(caller.nodeId);
    if (known !== null && !known.isGuest) {
      this.#announced.set(caller.nodeId, caller);
      this.#moveTo(caller, known);
      return;
    }
    if (known !== null && isSameAddress(known.member, caller)) {
      return;
    }
    if (known !== null) {
      this.#drop(known);
    }
    this.#links.push(this.#dial(caller, true));
    this.#boundGuests();
  }

  /** The next connections are made with these keys and certificates. Throws DT_RPC_OPTIONS. */
  reloadTls(tls: ClientTls): void {
    for (const { client, urgent } of this.#links) {
      client.reloadTls(tls);
      urgent.reloadTls(tls);
    }
    this.#rpc = { ...this.#rpc, tls };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const link of this.#links.slice()) {
      this.#drop(link);
    }
    await Promise.all(this.#closing);
  }

  /** Where a group says that the member is, or it has said so itself, one place after the other. */
  #tryElsewhere(link: MemberLink): void {
    const { nodeId } = link.member;
    const known = this.#addresses.of(nodeId);
    const announced = this.#announced.get(nodeId);
    const isNews = announced !== undefined && !known.some((each) => isSameAddress(each, announced));
    const addresses = isNews ? [...known, announced] : known;
    const at = addresses.findIndex((knownAddress) => isSameAddress(knownAddress, link.member));
    const next = addresses[(at + 1) % addresses.length];
    if (next !== undefined && performance.now() - link.sinceMs >= TRY_MS) {
      this.#moveTo(next, link);
    }
  }

  /** Who is no member any more may still ask, and has to be told. */
  #keepAsGuest(link: MemberLink): void {
    if (!link.client.isConnected) {
      this.#drop(link);
    } else if (!link.isGuest) {
      link.isGuest = true;
      this.#boundGuests();
    }
  }

  #boundGuests(): void {
    const guests = this.#links.filter((link) => link.isGuest);
    if (guests.length > MAX_GUESTS && guests[0] !== undefined) {
      this.#drop(guests[0]);
    }
  }

  #drop(link: MemberLink): void {
    this.#links.splice(this.#links.indexOf(link), 1);
    this.#rejections.forget(link.client);
    const both = Promise.all([link.client.close(), link.urgent.close()]).then(() => {});
    const closed = both.finally(() => this.#closing.delete(closed));
    this.#closing.add(closed);
  }

  #dial(member: Member, isGuest: boolean): MemberLink {
    const { nodeId, clusterId, processId, address, stores } = this.#config;
    const capabilities = [...storeCapabilities(stores), ...BUILD_CAPABILITIES];
    const { nodeId: peer, host, port } = member;
    const connect = (): RpcClient =>
      new RpcClient(
        {
          ...this.#rpc,
          address: { host, port },
          identity: { nodeId, clusterId, processId, role: MEMBER_ROLE, capabilities },
        },
        {
          counters: this.counters,
          onHandshake: (info) =>
            rejectMember(this.#config, peer, info) ?? rejectLevel(info, this.neededLevel(peer)),
        },
      );
    const client = connect();
    const urgent = connect();
    const sinceMs = performance.now();
    const link: MemberLink = {
      member,
      client,
      urgent,
      sinceMs,
      features: 0,
      level: 0,
      maxFrameBytes: Infinity,
      isGuest,
    };
    /** Whichever of both connects first: what goes there has to be as the node reads it. */
    const meet = (connection: Connection): void => {
      link.features = featuresOf(connection.peer.capabilities);
      link.maxFrameBytes = connection.peer.limits.maxFrameBytes;
      link.level = levelOf(connection.peer.capabilities);
      this.#noteRejections(peer, connection);
    };
    this.#rejections.watch(peer, client);
    client.onConnect((connection) => {
      meet(connection);
      this.#logger.info({ peer }, "member connected");
      client.oneWay(MEMBER_ADDRESS_COMMAND, 0, encodeLeaderHint, { nodeId, ...address });
    });
    client.onDisconnect((error) => {
      this.#logger.info({ peer, err: error }, "member disconnected");
      this.#events.onLost(peer);
      this.#notifyDisconnected();
      if (link.isGuest && this.#links.includes(link)) {
        this.#drop(link);
      }
    });
    client.onAttemptFailed(() => {
      if (!link.isGuest && this.#links.includes(link)) {
        this.#tryElsewhere(link);
      }
    });
    urgent.onConnect(meet);
    urgent.connect().catch(() => {}); // As the other one, which says so.
    client.connect().catch((error: unknown) => {
      // It goes on trying by itself; this is the first failure only.
      this.#logger.info({ peer, err: error }, "member is not reachable yet");
      if (link.isGuest && this.#links.includes(link)) {
        this.#drop(link);
      }
    });
    return link;
  }

  #noteRejections(peer: NodeId, connection: Connection): void {
    connection.onNack((groupId, status) => {
      if (status === Status.groupNotFound || status === Status.groupStopped) {
        this.#events.onGroupMissing(peer, groupId);
      }
    });
  }
}
