import { setTimeout as sleep } from "node:timers/promises";
import { addDirectoryCommands, addKvCommands, KvStateMachine, onChange } from "@dt/kv";
import { addTopicCommands, PartitionHost } from "@dt/mq";
import { addLocateCommand, KNOWN_LEVEL, RaftServer, type RaftError } from "@dt/raft";
import { DataDirectory, LogError, nodeFileSystem, type FileSystem } from "@dt/raft-log-file";
import { DEFAULTS } from "@dt/rpc";
import type { Logger } from "pino";
import { formatAddress } from "./address.ts";
import { addBackupService } from "./backup/backup-service.ts";
import { groupOptionsOn } from "./config/group-limits.ts";
import type { ServerConfig } from "./config/server-config.ts";
import { ExitCode } from "./exit-code.ts";
import type { UnderReplicatedGroup } from "./gen/groups.ts";
import { findConsole } from "./http/console/console-files.ts";
import { NodeHttp } from "./http/node-http.ts";
import { NodeClient } from "./http/tree/node-client.ts";
import { Drain } from "./groups/drain.ts";
import { GROUPS } from "./groups/group-entry.ts";
import { GroupFollower } from "./groups/group-follower.ts";
import { GroupRecords } from "./groups/group-records.ts";
import { HostedGroups } from "./groups/hosted-groups.ts";
import { TreeSpace } from "./groups/tree-space.ts";
import { LocalDirectory } from "./groups/local-directory.ts";
import { addReportService } from "./groups/report-service.ts";
import { ClientAccess } from "./endpoints/client-access.ts";
import { Endpoints } from "./endpoints/endpoints.ts";
import { KV_GROUP_ID } from "./kv-group.ts";
import { addDigestService } from "./replicas/digest-service.ts";
import { ReplicaCheck } from "./replicas/replica-check.ts";
import { DenialLog } from "./rights/denial-log.ts";
import { FreshRights } from "./rights/fresh-rights.ts";
import { LocalRights } from "./rights/local-rights.ts";
import { RightsGuard } from "./rights/rights-guard.ts";
import { RIGHTS } from "./rights/rights-entry.ts";
import { addRightsService } from "./rights/rights-service.ts";
import { CertificateWatch } from "./security/certificate-watch.ts";
import { Security } from "./security/security.ts";
import { addWitnessService } from "./witness/witness-service.ts";
import { ClusterWitnessStore } from "./witness/cluster-witness-store.ts";
import { logRecoveredDamage, logRecovery } from "./recovery-log.ts";
import { ServerError } from "./server-error.ts";
import { LocalTopics } from "./topics/local-topics.ts";
import { PARTITION_OPTIONS } from "./topics/partition-kind.ts";
import { SpaceReserve } from "./topics/space-reserve.ts";

/** How long a start waits for its groups before it listens. */
const OPENING_MS = 5000;

/** What a program that embeds the server may replace. */
export interface ServerDeps {
  /** Where the data directory is. Default: the file system of this machine. */
  readonly fileSystem?: FileSystem;
}

/** A server that listens. */
export interface RunningServer {
  readonly port: number;
  /**
   * Reads certificates, users and tokens again, for the connections to come. Throws DT_SERVER_CONFIG, and then
   * all stays as it was.
   */
  reloadSecurity(): void;
  /**
   * Refuses new requests, answers what waits, syncs and releases everything. Idempotent. Rejects at the end with what
   * could not be closed.
   */
  close(): Promise<void>;
}

/**
 * The one place where a node is put together, and the order in which its parts start and stop: directory, log,
 * group, commands, port; then the other way round. Throws DT_SERVER_START, with nothing left open.
 */
export async function startServer(
  given: ServerConfig,
  logger: Logger,
  onGroupFailed: (error: RaftError) => void,
  deps: ServerDeps = {},
): Promise<RunningServer> {
  const { clusterId, nodeId, members, listen, advertise, dataDir, http } = given;
  const security = await attempt(
    ExitCode.config,
    "cannot use keys and credentials",
    async () => new Security(given.security),
  );
  if (http?.console === true) {
    await attempt(
      ExitCode.config,
      "cannot show the console without the package @dt/console",
      async () => findConsole(),
    );
  }
  const denials = new DenialLog(logger.child({ component: "audit" }));
  const guard = new RightsGuard((identity) => security.hasAllRights(identity), denials);
  security.useRights(guard, denials);
  const directory = await attempt(ExitCode.dataDirectory, "cannot use the data directory", () =>
    DataDirectory.open({ path: dataDir, clusterId, nodeId }, deps),
  );
  logRecoveredDamage(logger, directory.recovered);
  const client = new NodeClient(
    () => {
      const known = raft.groups().find(isConfigGroup)?.configuration;
      return known === undefined || known.members.length === 0
        ? { members, voters: members.map((member) => member.nodeId) }
        : known;
    },
    () => security.clientOptions,
  );
  const nodeHttp = http === null ? null : new NodeHttp(http, given, security, client, logger);
  const config = nodeHttp?.monitor.measured(given) ?? given;
  // A low limit on requests must not apply to the entries that this node fetches for a repair.
  const maxFrameBytes = Math.max(config.rpc.maxFrameBytes ?? 0, DEFAULTS.maxFrameBytes);
  const raft = new RaftServer(
    {
      clusterId,
      nodeId,
      members,
      stores: directory.peers,
      listen,
      advertise,
      rpcServer: { ...config.rpc, ...security.serverOptions },
      rpcClient: { maxFrameBytes, ...security.clientOptions },
      isMember: security.isMember,
    },
    { logger: logger.child({ component: "raft" }), ...nodeHttp?.monitor.raftDeps },
  );
  const check = new ReplicaCheck(
    raft,
    client,
    logger.child({ component: "replicas" }),
    given.compareEveryMs,
  );
  addDigestService(raft.rpc.commands, raft);
  const space = new TreeSpace(directory.path, raft, client, logger.child({ component: "disk" }));
  let follower: GroupFollower | null = null;
  const endpoints = new Endpoints();
  const close = async (): Promise<void> => {
    follower?.stop();
    check.close();
    await space.close();
    nodeHttp?.monitor.stopping();
    await endpoints.close();
    // Somebody else leads before this node is gone, so that nobody waits for an election.
    await raft.handOver();
    try {
      await raft.close();
    } finally {
      await follower?.settled();
      await client.close();
      try {
        await directory.close();
      } finally {
        await nodeHttp?.close();
      }
    }
  };
  try {
    // First, so that probes are answered while a long log is read.
    await attempt(ExitCode.listen, "cannot listen for HTTP", async () =>
      nodeHttp?.listen(raft, directory, check),
    );
    const records = new GroupRecords(directory, deps.fileSystem ?? nodeFileSystem);
    const {
      follower: serving,
      rights,
      topics,
      partitions,
      underReplicated,
    } = await attempt(ExitCode.group, "cannot open the group of the configuration tree", () =>
      serveTree({
        raft,
        directory,
        records,
        config,
        security,
        guard,
        client,
        check,
        space,
        logger,
        onFailed: onGroupFailed,
      }),
    );
    follower = serving;
    nodeHttp?.open(rights, underReplicated);
    await attempt(ExitCode.dataDirectory, "cannot read which groups there are", () =>
      serving.start(),
    );
    // One that waits for other members to repair its log may take longer.
    await Promise.race([serving.settled(), sleep(OPENING_MS, null, { ref: false })]);
    const port = await attempt(ExitCode.listen, `cannot listen on ${formatAddress(listen)}`, () =>
      raft.listen(),
    );
    const access = new ClientAccess(security, guard, denials);
    await endpoints.start({
      config,
      raft,
      client: () => client.raft,
      topics,
      partitions,
      access,
      logger,
    });
    const watch = new CertificateWatch(() => security.validities, logger);
    return {
      port,
      reloadSecurity(): void {
        security.reload(raft);
        client.reload();
        nodeHttp?.reload();
        endpoints.reload();
        watch.look(Date.now());
      },
      close(): Promise<void> {
        watch.close();
        return close();
      },
    };
  } catch (error) {
    // Why it cannot start is what the operator has to hear, also when its files do not close.
    await close().catch((failure: unknown) => logger.error({ error: failure }, "closing failed"));
    throw error;
  }
}

/** In a new cluster; undefined for a node that has run before. */
function firstLeaderOf({ peers }: DataDirectory, { members }: ServerConfig): number | undefined {
  const [first] = members.map(({ nodeId }) => nodeId).toSorted((one, other) => one - other);
  return peers.ownStart?.number === 1 ? first : undefined;
}

/** What the configuration tree of a node works with. */
interface TreeParts {
  readonly raft: RaftServer;
  readonly directory: DataDirectory;
  readonly records: GroupRecords;
  readonly config: ServerConfig;
  readonly security: Security;
  readonly guard: RightsGuard;
  readonly client: NodeClient;
  readonly check: ReplicaCheck;
  readonly space: TreeSpace;
  readonly logger: Logger;
  readonly onFailed: (error: RaftError) => void;
}

/** Also makes what has the other groups follow the directory in this one. */
async function serveTree({
  raft,
  directory,
  records,
  config,
  security,
  guard,
  client,
  check,
  space,
  logger,
  onFailed,
}: TreeParts): Promise<{
  readonly follower: GroupFollower;
  readonly rights: FreshRights;
  readonly topics: LocalTopics;
  readonly partitions: PartitionHost;
  readonly underReplicated: () => UnderReplicatedGroup[];
}> {
  const { group: options, storage, nodeId } = config;
  const stateMachine = new KvStateMachine();
  const snapshots = directory.snapshots(KV_GROUP_ID);
  let onApplied = (): void => {};
  const group = await raft.addGroup({
    groupId: KV_GROUP_ID,
    stateMachine,
    log: directory.log(KV_GROUP_ID, { ...storage, onRecovery: logRecovery(logger, KV_GROUP_ID) }),
    snapshots,
    options,
    firstLeader: firstLeaderOf(directory, config),
    // A new cluster does not wait for initial members that have not started yet.
    assumedLevel: KNOWN_LEVEL,
    onFailed,
    onApplied: () => onApplied(),
  });
  const commands = raft.commands(KV_GROUP_ID);
  const rights = new LocalRights(stateMachine);
  guard.follow(rights);
  const hasSpace = (): boolean => space.hasSpace;
  addKvCommands(commands, group, stateMachine, { guard, hasSpace, joinPuts: true });
  addDirectoryCommands(commands, group, stateMachine);
  addBackupService(commands, { group, snapshots, identity: () => directory.identity });
  const source = new LocalDirectory(group, stateMachine);
  addLocateCommand(raft.rpc.commands, (groupId) => source.locate(groupId));
  const { maxEntryBytes } = groupOptionsOn(config, PARTITION_OPTIONS);
  const topics = new LocalTopics(stateMachine, maxEntryBytes);
  const reserve = new SpaceReserve(directory.path, logger.child({ component: "topics" }));
  const partitions = new PartitionHost(() => !reserve.isTouched);
  addTopicCommands(commands, group, topics);
  const groupsLogger = logger.child({ component: "groups" });
  const follower = new GroupFollower({
    nodeId,
    source,
    records,
    hosted: new HostedGroups(raft, directory, config, groupsLogger, {
      guard,
      topics,
      partitions,
      hasSpace,
      witnesses: new ClusterWitnessStore(() => client.raft),
    }),
    logger: groupsLogger,
  });
  onChange(stateMachine.directory, GROUPS, () => follower.look());
  onApplied = () => {
    if (source.hasOtherNodes()) {
      follower.look();
    }
  };
  onChange(stateMachine.directory, RIGHTS, () => guard.renew());
  const underReplicated = (): UnderReplicatedGroup[] =>
    source.underReplicated((groupId) => raft.group(groupId)?.configuration.voters ?? []);
  addReportService(commands, nodeId, follower, new Drain(raft), check, space, underReplicated);
  addWitnessService(commands, group, stateMachine);
  addRightsService(commands, {
    group,
    rights,
    security,
    logger: logger.child({ component: "audit" }),
  });
  return { follower, rights: new FreshRights(guard, group), topics, partitions, underReplicated };
}

function isConfigGroup({ groupId }: { readonly groupId: number }): boolean {
  return groupId === KV_GROUP_ID;
}

async function attempt<T>(exitCode: ExitCode, action: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    throw new ServerError(
      {
        code: "DT_SERVER_START",
        exitCode: isForeign(error) ? ExitCode.dataDirectory : exitCode,
        action,
      },
      { cause: error },
    );
  }
}

/** Files of another node or another group, wherever they are found. */
function isForeign(error: unknown): boolean {
  return error instanceof LogError && error.code === "DT_LOG_FOREIGN_FILE";
}
