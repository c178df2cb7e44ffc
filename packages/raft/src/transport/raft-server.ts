import { randomBytes, randomInt } from "node:crypto";
import { definedFields } from "@dt/codec/internal";
import { Dispatcher, NodeClock, type Clock } from "@dt/fiber";
import { DEFAULTS, RpcServer, type ClientTls, type CommandTable, type ServerTls } from "@dt/rpc";
import type { NodeId } from "../core/message.ts";
import type { StoreRun } from "../core/witness/witness-record.ts";
import { RaftError } from "../errors.ts";
import {
  resolveGroupOptions,
  type GroupOptions,
  type ResolvedGroupOptions,
} from "../node/group-options.ts";
import { SILENT_LOGGER, type Logger } from "../node/logger.ts";
import { RaftGroup } from "../node/raft-group.ts";
import type { Member } from "../node/group-config.ts";
import { NodeMemory } from "../node/node-memory.ts";
import type { QuiescentGroups } from "../node/quiesce/quiescent-groups.ts";
import { Ticker } from "../node/scheduler/ticker.ts";
import { SnapshotSlots } from "../node/snapshots/snapshot-slots.ts";
import { STATUS_COMMAND, SNAPSHOT_COMMAND } from "./wire/commands.ts";
import { GroupShutdown } from "./group-shutdown.ts";
import { HostedGroup } from "./hosted-group.ts";
import type { MemberLinksConfig } from "./peers/member-links.ts";
import {
  checkMembers,
  MEMBER_ROLE,
  memberProblems,
  type OwnIdentity,
  rejectPeer,
} from "./handshake/membership-check.ts";
import { createQuiescentGroups, RpcTransport } from "./peers/rpc-transport.ts";
import { BUILD_CAPABILITIES } from "./handshake/peer-features.ts";
import {
  checkDrainTime,
  checkGroup,
  checkMemberList,
  checkParts,
  checkSnapshotLimits,
} from "./server-check.ts";
import type {
  RaftServerConfig,
  RaftServerDeps,
  RemoveOptions,
  ServedGroup,
} from "./server-config.ts";
import { storeCapabilities } from "./handshake/store-check.ts";
import type { StoreRegistry } from "./handshake/store-registry.ts";
import { RejectionLog } from "./handshake/rejection-log.ts";
import {
  decodeGroupIds,
  encodeStatusReply,
  toStatusReply,
  encodeSnapshotTaken,
} from "./wire/status-codec.ts";
import { addAdminCommands } from "./handlers/admin-commands.ts";
import { failRequest } from "./handlers/request-failure.ts";
import { addSessionCommands } from "./handlers/session-commands.ts";

const INTERVAL_MS = 1000;

/** Logs what handlers throw when they are told of their write or read: once a second at most, with how often it came up. */
class WaiterLog {
  readonly #logger: Logger;
  readonly #nowMs: () => number;
  #loggedMs = -Infinity;
  #suppressed = 0;

  constructor(logger: Logger, nowMs: () => number) {
    this.#logger = logger;
    this.#nowMs = nowMs;
  }

  failed(groupId: number, error: unknown): void {
    const nowMs = this.#nowMs();
    if (nowMs < this.#loggedMs + INTERVAL_MS) {
      this.#suppressed++;
      return;
    }
    const facts = { groupId, err: error, suppressed: this.#suppressed };
    this.#loggedMs = nowMs;
    this.#suppressed = 0;
    this.#logger.error(facts, "a handler failed when it was told of its write or read");
  }
}

/** A member notices within this time that another one is gone, and finds it again. */
const MEMBER_LINK = {
  connectTimeoutMs: 1000,
  reconnectMinMs: 50,
  reconnectMaxMs: 500,
  pingIntervalMs: 1000,
  peerTimeoutMs: 4000,
  maxSendBufferBytes: 64 << 20,
  maxReplyBacklogBytes: 64 << 20,
} as const;

/** What this node tells other members, and compares them with. */
interface Self extends Omit<MemberLinksConfig & OwnIdentity, "stores"> {
  /** Those of the first log that has any, where the program named none. */
  stores: StoreRegistry | undefined;
}

/**
 * One process of a cluster: a listening port, connections to every other member, and any number of groups that
 * share both. Add the groups, then `listen`.
 */
export class RaftServer {
  readonly nodeId: NodeId;
  readonly rpc: RpcServer;
  readonly transport: RpcTransport;
  readonly #config: RaftServerConfig;
  readonly #self: Self;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #meter: RaftServerDeps["meter"];
  readonly #dispatcher: Dispatcher;
  /** Also those that are being opened or removed, and those that could not start. */
  readonly #hosted = new Map<number, HostedGroup<never>>();
  readonly #startedAtMs: number;
  readonly #snapshotSlots: SnapshotSlots;
  readonly #groupEnding: GroupShutdown;
  readonly #quiescent: QuiescentGroups;
  readonly #memory = new NodeMemory();
  readonly #waiterLog: WaiterLog;
  readonly #ticker: Ticker;
  #listening: Promise<number> | null = null;
  #closing: Promise<void> | null = null;

  /** Throws DT_RAFT_OPTIONS with everything that is wrong with the members. */
  constructor(config: RaftServerConfig, deps: RaftServerDeps = {}) {
    checkMemberList(config);
    checkMembers(config.nodeId, config.members);
    checkSnapshotLimits(config);
    this.nodeId = config.nodeId;
    this.#config = config;
    this.#clock = deps.clock ?? new NodeClock();
    this.#logger = deps.logger ?? SILENT_LOGGER;
    this.#meter = deps.meter;
    this.#waiterLog = new WaiterLog(this.#logger, () => this.#clock.nowMs());
    this.#startedAtMs = this.#clock.nowMs();
    this.#snapshotSlots = new SnapshotSlots(config.maxSnapshotSends, config.maxSnapshotReceives);
    this.#dispatcher = new Dispatcher({ clock: this.#clock });
    this.#ticker = new Ticker(this.#clock);
    const { clusterId, nodeId, members } = config;
    const processId = randomBytes(16).toString("hex");
    const { isMember, stores } = config;
    const capabilities = [...storeCapabilities(stores), ...BUILD_CAPABILITIES];
    const placed = members.find((member) => member.nodeId === nodeId);
    const { host, port } = config.advertise ?? placed ?? config.listen ?? { host: "", port: 0 };
    const rpc = { ...MEMBER_LINK, ...definedFields(config.rpcClient) };
    const self: Self = {
      clusterId,
      nodeId,
      processId,
      isMember,
      isFounding: members.length > 0,
      stores,
      address: { host, port },
      rpc,
    };
    this.#self = self;
    this.rpc = new RpcServer(
      {
        ...config.rpcServer,
        identity: { clusterId, nodeId, processId, role: MEMBER_ROLE, capabilities },
      },
      {
        onHandshake: (peer) => rejectPeer(self, peer) ?? this.transport.rejectLevel(peer),
        logger: new RejectionLog(this.#logger, () => this.#clock.nowMs()),
        interceptors: deps.interceptors ?? [],
      },
    );
    this.transport = new RpcTransport(self, this.rpc, this.#logger);
    this.#quiescent = createQuiescentGroups(this.rpc, this.transport, this.#clock);
    const { transport, rpc: served } = this;
    this.#groupEnding = new GroupShutdown(transport, served.groups, this.#clock, this.#logger);
    this.rpc.commands.on(STATUS_COMMAND, (request, body, start, end) =>
      request.reply(encodeStatusReply, this.#status(decodeGroupIds(body, start, end))),
    );
  }

  /**
   * Recovers the group's log and takes part in the group. Waits for the end of one with the same id that is being
   * removed. Rejects with the log's error, with DT_RAFT_GROUP_STOPPED when the server closes or the group is removed
   * meanwhile, or with DT_RAFT_OPTIONS when its options are wrong or its id is taken.
   */
  async addGroup<R>(served: ServedGroup<R>): Promise<RaftGroup<R>> {
    checkParts(served);
    const { groupId, incarnation, members = [] } = served;
    const options = resolveGroupOptions(served.options);
    for (let earlier = this.#hosted.get(groupId); earlier?.removing;) {
      const { removals } = earlier;
      await earlier.removing.catch(() => {}); // Who removes it hears of it.
      if (earlier.removals > removals) {
        try {
          await served.log.close();
        } finally {
          await served.snapshots?.close();
        }
        throw new RaftError({ code: "DT_RAFT_GROUP_STOPPED", groupId, taken: false });
      }
      earlier = this.#hosted.get(groupId);
    }
    const isTaken = this.#hosted.get(groupId)?.isOver === false;
    const faults = memberProblems(this.nodeId, members);
    checkGroup(groupId, options, isTaken, this.#maxFrameBytes, faults, incarnation);
    this.#assertOpen(groupId);
    const hosted = new HostedGroup<R>(served, {
      open: (_, ending, onClosed) => this.#open(served, options, ending, onClosed),
      drain: (group, drainMs) => this.#groupEnding.drain(group as RaftGroup<never>, drainMs),
      unregister: (id) => this.transport.unregister(id),
      onEnded: (ended) => this.#forget(ended as HostedGroup<never>),
    });
    this.#hosted.set(groupId, hosted as HostedGroup<never>);
    return hosted.open();
  }

  /**
   * Takes no part in the group any more: gives up its leadership where another voter can take over, answers what waits,
   * refuses new requests with DT_RAFT_GROUP_STOPPED, and deletes its data unless `keepData` is true. The id is free when
   * it resolves; that of a group that is not here is. Rejects with DT_RAFT_OPTIONS, or with the error of a log that cannot
   * be closed or deleted: the same call tries it again.
   */
  async removeGroup(groupId: number, options: RemoveOptions = {}): Promise<void> {
    const { keepData = false, drainMs = 1000 } = options;
    checkDrainTime(drainMs);
    await this.#hosted.get(groupId)?.remove(keepData, drainMs);
  }

  /**
   * Changes timing and limits of a group while it runs; options that are left out stay. Rejects with DT_RAFT_OPTIONS and
   * every problem, and then nothing has changed; see `RaftGroup.updateOptions`.
   */
  async updateGroup(groupId: number, options: GroupOptions): Promise<void> {
    const hosted = this.#hosted.get(groupId);
    if (hosted === undefined || hosted.isOver) {
      const problems = [`groupId: ${groupId} is no group of this server`];
      throw new RaftError({ code: "DT_RAFT_OPTIONS", problems });
    }
    const group = await hosted.whenOpen();
    group.updateOptions(options, (next) => checkGroup(groupId, next, false, this.#maxFrameBytes));
  }

  get #maxFrameBytes(): number {
    return this.#config.rpcServer?.maxFrameBytes ?? DEFAULTS.maxFrameBytes;
  }

  #forget(hosted: HostedGroup<never>): void {
    if (this.#hosted.get(hosted.groupId) === hosted) {
      this.#hosted.delete(hosted.groupId);
    }
  }

  #open<R>(
    served: ServedGroup<R>,
    options: ResolvedGroupOptions,
    ending: AbortSignal,
    onClosed: () => void,
  ): Promise<RaftGroup<R>> {
    const { groupId, incarnation, members = this.#config.members, stateMachine, log } = served;
    this.#self.stores ??= log.stores;
    return RaftGroup.open<R>(
      {
        groupId,
        incarnation,
        nodeId: this.nodeId,
        members,
        stateMachine,
        log,
        snapshots: served.snapshots,
        witness: served.witness,
        storeRun: this.#storeRun(),
        firstLeader: served.firstLeader,
        assumedLevel: served.assumedLevel,
        options,
        seed: randomInt(1, 2 ** 31),
        onFailed: served.onFailed,
        onLeading: served.onLeading,
        onApplied: served.onApplied,
        onOpened: (group) => this.#serve(served, group),
        onClosed,
      },
      {
        dispatcher: this.#dispatcher,
        clock: this.#clock,
        transport: this.transport,
        logger: this.#logger,
        meter: this.#meter,
        onWaiterError: (error) => this.#waiterLog.failed(groupId, error),
        drawSecret: () => randomBytes(8).readBigUInt64BE(),
        snapshotSlots: this.#snapshotSlots,
        sleeping: this.#quiescent,
        memory: this.#memory,
        ticker: this.#ticker,
        closing: ending,
        // Members with other damage may need what this one has.
        onRepair: async () => void (await this.listen()),
      },
    );
  }

  /** Stores that remember nothing are new with every process. */
  #storeRun(): StoreRun {
    const { stores, processId } = this.#self;
    const starts = stores?.ownStart?.number ?? null;
    return stores === undefined || starts === null
      ? { storeId: processId, starts: 1 }
      : { storeId: stores.ownStore, starts };
  }

  /** Adds the commands of a group to its table, all or none. */
  #serve<R>(served: ServedGroup<R>, group: RaftGroup<R>): void {
    try {
      const commands = this.commands(group.groupId);
      addGroupCommands(commands, group);
      served.commands?.(commands, group);
    } catch (error) {
      this.transport.dropCommands(group.groupId);
      throw error;
    }
  }

  #assertOpen(groupId: number): void {
    if (this.#closing !== null) {
      throw new RaftError({ code: "DT_RAFT_GROUP_STOPPED", groupId, taken: false });
    }
  }

  /**
   * The commands of a group; add those that its clients may call, 256 and above or those of a package, with `commands`
   * of `addGroup` or right after it.
   */
  commands(groupId: number): CommandTable {
    return this.transport.commands(groupId);
  }

  /** The voters that new groups start with. */
  get members(): readonly Member[] {
    return this.#config.members;
  }

  /** A group of this process; null when it has none with that id, or not any more. */
  group(groupId: number): RaftGroup<never> | null {
    const hosted = this.#hosted.get(groupId);
    return hosted === undefined || hosted.isOver ? null : hosted.group;
  }

  /** The groups of this process. */
  groups(): RaftGroup<never>[] {
    const groups = [...this.#hosted.values()].map(({ group, isOver }) => (isOver ? null : group));
    return groups.filter((group) => group !== null);
  }

  /** How many groups are quiescent: they are idle, and node heartbeats replace their own heartbeats. */
  get quiescentGroups(): number {
    return this.#quiescent.count;
  }

  /** The earlier name of `quiescentGroups`. */
  get sleepingGroups(): number {
    return this.#quiescent.count;
  }

  /** @deprecated Always 0: every entry goes through the core and the log of its group. */
  get cruisingGroups(): number {
    return 0;
  }

  /** Starts to accept connections; resolves with the port. Idempotent. */
  listen(): Promise<number> {
    this.#listening ??= this.#listen();
    return this.#listening;
  }

  async #listen(): Promise<number> {
    const own = this.#config.members.find((member) => member.nodeId === this.nodeId);
    const { host, port } = this.#config.listen ?? own ?? { host: "127.0.0.1", port: 0 };
    const address = await this.rpc.listen({ host, port });
    return "port" in address ? address.port : port;
  }

  /**
   * New connections in either direction get these keys and certificates; those there are keep theirs. Throws
   * DT_RPC_OPTIONS, and then nothing has changed for what it names.
   */
  reloadTls(server: ServerTls, client: ClientTls): void {
    this.rpc.reloadTls(server);
    this.transport.reloadTls(client);
  }

  /**
   * Gives up the leadership of every group that this node leads, as far as somebody can take it over within an
   * election timeout: so that its end makes nobody wait. Ends at once when every other node is gone, too. Never rejects.
   */
  async handOver(): Promise<void> {
    await this.#groupEnding.handOver(this.groups());
  }

  /**
   * Refuses new requests, ends the groups one after the other, answers what waits and closes every connection.
   * Idempotent. What fails to close keeps nothing else open, and makes it reject at the end.
   */
  close(drainMs: number = 1000): Promise<void> {
    this.#closing ??= this.#close(drainMs);
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(drainMs: number): Promise<void> {
    const failures: unknown[] = [];
    const keep = (error: unknown): void => void failures.push(error);
    const hosted = [...this.#hosted.values()];
    hosted.forEach((each) => each.abort());
    for (const each of hosted) {
      await each.close().catch(keep);
      await each.removing?.catch(() => {}); // Who removes it hears of it.
    }
    this.#quiescent.close();
    await this.transport.close().catch(keep);
    await this.rpc.close({ drainMs }).catch(keep);
    await this.#dispatcher.close().catch(keep);
    if (failures.length > 0) {
      throw failures.length === 1 ? failures[0] : new AggregateError(failures);
    }
  }

  /** Of these groups; null = of all. */
  #status(groupIds: ReadonlySet<number> | null) {
    const asked =
      groupIds === null ? this.groups() : Array.from(groupIds, (groupId) => this.group(groupId));
    const groups = asked
      .filter((group) => group !== null)
      .map((group) => ({
        status: group.status(),
        leader: group.leader(),
      }));
    return toStatusReply(
      this.nodeId,
      this.#config.clusterId,
      this.#clock.nowMs() - this.#startedAtMs,
      groups,
      [...this.#hosted.values()].filter(({ group }) => group === null).map(idOf),
      this.transport.refusals(),
    );
  }
}

function idOf({ groupId }: { readonly groupId: number }): number {
  return groupId;
}

/** Adds what clients and administrators may ask of every group. */
function addGroupCommands<R>(commands: CommandTable, group: RaftGroup<R>): void {
  addSessionCommands(commands, group);
  commands.on(SNAPSHOT_COMMAND, (request) => {
    group.takeSnapshot().then(
      (meta) => request.reply(encodeSnapshotTaken, meta),
      (error: unknown) => failRequest(request, asRaftError(error, group.groupId)),
    );
  });
  addAdminCommands(commands, group as RaftGroup<never>);
}

function asRaftError(error: unknown, groupId: number): RaftError {
  return error instanceof RaftError
    ? error
    : new RaftError({ code: "DT_RAFT_INTERNAL", groupId }, { cause: error });
}
