import {
  type ClusterSecurity,
  GroupAdmin,
  type NodeOptions,
  type RunningNode,
  ServerError,
  startNode,
} from "@dt/cluster";
import type { LeaderTerm } from "@dt/cluster/internal";
import {
  checkNames,
  formatAddress,
  type HostPort,
  is,
  messageOf,
  parseAddresses,
} from "@dt/codec/internal";
import type { Logger, Member, RaftServerDeps } from "@dt/raft";
import type { ReplicatedService } from "../definition/service.ts";
import { checker, optionsError } from "../errors.ts";
import { startWatchdog, type WatchdogOptions } from "../watchdog/watchdog.ts";
import type { GatewayOptions } from "./caller.ts";
import { type ReadyOptions, whenReady } from "./readiness.ts";
import { denyKeyValueCommands } from "./security.ts";
import { addressOf, type RunningService } from "./serve-rpc.ts";
import { serviceKind } from "./service-kind.ts";
import { loggerOf } from "@dt/rpc/internal";

const RETRY_MS = 100;
/** How long the shards may be missing before the node logs why. */
const QUIET_MS = 30_000;
const SHARD_REPLICAS = 3;

const PASSED = [
  "dataDir",
  "kinds",
  "deleteMovedReplicas",
  "failoverBehindProxy",
  "group",
  "storage",
  "rpc",
  "security",
  "insecure",
  "logger",
  "onFailed",
  "seeds",
  "zone",
  "machine",
] as const;
const OWN = [
  "members",
  "nodeId",
  "clusterId",
  "listen",
  "advertise",
  "replicas",
  "interceptors",
  "meter",
  "gateways",
  "maxBlockMs",
  "isolateSlowMethods",
  "denyKeyValue",
];

/** The options of `serve` for a replicated service. The inherited ones are passed to `startNode`. */
export interface ReplicaOptions
  extends
    Pick<NodeOptions, (typeof PASSED)[number]>,
    Pick<RaftServerDeps, "interceptors" | "meter">,
    GatewayOptions,
    WatchdogOptions {
  /**
   * The initial members, equal on all of them. In `"a:7301,b:7301,c:7301"`, they have the ids 1, 2 and 3. A node that joins
   * later passes `[]` and `listen`, and waits for `ClusterAdmin.addNode`.
   */
  readonly members: string | readonly Member[];
  /** The id of this node. It may be omitted if there is one member. */
  readonly nodeId?: number | undefined;
  /** Nodes and data directories of another cluster are rejected. Default: the name of the service. */
  readonly clusterId?: string | undefined;
  /** Default: the address of this node in `members`. */
  readonly listen?: string | HostPort | undefined;
  /** The address at which others reach this node. Default: its address in `members`, or else `listen`. */
  readonly advertise?: string | HostPort | undefined;
  /**
   * The number of replicas with which each shard is created. Default: all members for one shard, and three for several.
   * A shard that begins on fewer than three nodes gets its missing replicas from `dt cluster add` or `ClusterAdmin.widen`.
   */
  readonly replicas?: number | undefined;
  /**
   * Every node also has the key-value tree of `dt/kv`, which it keeps in memory. This rejects its commands with DT_RPC_DENIED, except
   * for the administrators of `security`. Pass false to store keys beside the service. Default true.
   */
  readonly denyKeyValue?: boolean | undefined;
}

/** A node that `serve` has started. Closing it transfers its leadership first. */
export interface RunningReplica extends RunningService {
  /** The node of `dt/cluster`. `node.raft.groups()` has the status of its replicas. */
  readonly node: RunningNode;
  /**
   * Resolves when all shards exist, and each replica on this node knows its leader and has caught up. With `database`, it
   * also tries this version's pending migrations on each replica, and the node is not ready while one fails. In a rolling deploy, wait for
   * it before you stop the next node. Rejects with DT_SERVICE_UNAVAILABLE, which names the reason, when a migration fails, at the timeout, or when the node closes.
   *
   * A follower does not wait until the migrations are applied, because they may need the next node of the deploy. To wait for that
   * at the first start or after the last node, set `upgraded`.
   */
  ready(options?: ReadyOptions): Promise<void>;
}

export async function serveReplica(
  service: ReplicatedService,
  options: ReplicaOptions,
): Promise<RunningReplica> {
  const { name } = service;
  const {
    logger: givenLogger,
    clusterId = name,
    interceptors,
    meter,
    replicas,
    gateways = options.security?.serverOptions.auth ? [] : ["anonymous:"],
    denyKeyValue = true,
    maxBlockMs,
    isolateSlowMethods,
    ...rest
  } = options;
  const logger = loggerOf(givenLogger);
  const members = membersOf(options.members);
  const { nodeId = members.length === 1 ? members[0]?.nodeId : undefined } = options;
  if (nodeId === undefined) {
    throw optionsError("nodeId: is required unless members has exactly one node");
  }
  const problems: string[] = [];
  checkNames(
    { ...options },
    Object.fromEntries([...PASSED, ...OWN].map((option) => [option, true])),
    problems,
  );
  checker.check(
    { nodeId, replicas, denyKeyValue, dataDir: options.dataDir },
    {
      nodeId: is.integer(1),
      replicas: is.optional(is.integer(1)),
      denyKeyValue: is.boolean,
      dataDir: is.string,
    },
    problems,
  );
  const [listen, advertise] = (["listen", "advertise"] as const).map((option) =>
    options[option] === undefined ? undefined : addressOf(options[option], option),
  );
  const own = advertise ?? members.find((member) => member.nodeId === nodeId) ?? listen;
  if (own === undefined) {
    throw optionsError(`listen: is required, because node ${nodeId} is not in members`);
  }
  await startWatchdog(logger);
  const node = await startNode(
    {
      ...rest,
      clusterId,
      nodeId,
      members,
      listen,
      advertise,
      logger,
      security: options.security && trustingMembers(options.security),
      kinds: {
        ...options.kinds,
        [name]: serviceKind(service, logger, { gateways, maxBlockMs, isolateSlowMethods }) as never,
      },
      setup: denyKeyValue ? (open) => denyKeyValueCommands(open, options.security) : undefined,
    },
    { raft: { ...(interceptors && { interceptors }), ...(meter && { meter }) } },
  );
  const closing = new AbortController();
  node.leaderTasks.add((term) => createShards(service, node, replicas, logger, term));
  const close = (): Promise<void> => {
    closing.abort();
    return node.close();
  };
  const { host, port } = own;
  return {
    node,
    endpoint: formatAddress({ host, port: port || node.port }),
    ready: (given) => whenReady(service, node, closing.signal, given),
    close,
    [Symbol.asyncDispose]: close,
  };
}

function membersOf(members: ReplicaOptions["members"]): readonly Member[] {
  const list =
    typeof members === "string"
      ? parseAddresses(members)?.map((address, at) => ({ nodeId: at + 1, ...address }))
      : members;
  checker.reject(
    Array.isArray(list)
      ? []
      : ["members: must be host:port, separated by commas, or an array of members"],
  );
  return list as readonly Member[];
}

/** The nodes create the shards, which is otherwise reserved for administrators. They can already write any log. */
function trustingMembers(security: ClusterSecurity): ClusterSecurity {
  const { serverOptions, isMember } = security;
  const { authorize } = serverOptions;
  if (authorize === undefined) {
    return security;
  }
  const trusting: typeof authorize = (identity, ...rest) =>
    isMember?.(identity) === true || authorize(identity, ...rest);
  return { ...security, serverOptions: { ...serverOptions, authorize: trusting } };
}

/** Adds the missing groups. Ends when all exist or the term ends. Never rejects. */
async function createShards(
  { name, groupId, shards }: ReplicatedService,
  { configGroup, client, locate }: RunningNode,
  replicas: number | undefined,
  logger: Logger,
  term: LeaderTerm,
): Promise<void> {
  let reportMs = performance.now() + QUIET_MS;
  for (let shard = 0; shard < shards && !term.signal.aborted;) {
    try {
      if (locate(groupId + shard).length === 0) {
        const { voters } = configGroup.configuration;
        const length = Math.min(
          voters.length,
          replicas ?? (shards === 1 ? Infinity : SHARD_REPLICAS),
        );
        const members = Array.from(
          { length },
          (_, at) => voters[(shard + at) % voters.length] as number,
        );
        const admin = new GroupAdmin(client.raft);
        // A group that an operator has removed is not created again.
        if ((await admin.get(groupId + shard)) === null) {
          const wanted = Math.max(length, Math.min(replicas ?? Infinity, SHARD_REPLICAS));
          await admin.add({ groupId: groupId + shard, kind: name, members, replicas: wanted });
        }
      }
      shard++;
    } catch (error) {
      const isRace = error instanceof ServerError && error.code === "DT_SERVER_GROUP_EXISTS";
      if (!isRace && !term.signal.aborted && performance.now() >= reportMs) {
        reportMs = performance.now() + QUIET_MS;
        logger.error(
          { service: name, shard, reason: messageOf(error) },
          "cannot create a shard yet",
        );
      }
      await term.sleep(RETRY_MS);
    }
  }
}
