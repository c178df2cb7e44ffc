import { setTimeout as sleep } from "node:timers/promises";
import {
  RaftServer,
  type Logger,
  type RaftError,
  type RaftGroup,
  type ServedGroup,
  KNOWN_FEATURE_LEVEL,
} from "@dt/raft";
import { ignore } from "@dt/codec/internal";
import { addKvCommands, KvStateMachine, onChange, type KvResult } from "@dt/kv";
import { addDirectoryCommands } from "@dt/kv/internal";
import { DiscardedEntryError, addLocateCommand, isLoopback } from "@dt/raft/internal";
import type { DataDirectory } from "@dt/raft-log-file";
import { discardBlank } from "@dt/raft-log-file/internal";
import { DEFAULTS } from "@dt/rpc/internal";
import { AclAge } from "../acl/acl-age.ts";
import { confirmAcl, isAclUnchanged } from "../acl/acl-changes.ts";
import { AclGuard } from "../acl/acl-guard.ts";
import { addAclService } from "../acl/acl-service.ts";
import { AclSource } from "../acl/acl-source.ts";
import { AclSender, fetchAcl } from "../acl/acl-transfer.ts";
import { explainDenials } from "../acl/command-access.ts";
import { DenialLog } from "../acl/denial-log.ts";
import { LocalAcl } from "../acl/local-acl.ts";
import { StoredAcl } from "../acl/stored-acl.ts";
import { formatAddress } from "../address.ts";
import { finishResizes } from "../admin/finish-resizes.ts";
import { memberEvent } from "../audit/audit-events.ts";
import { AuditTrail } from "../audit/audit-trail.ts";
import { addReportCommand, AuditedCommands } from "../audit/audited-commands.ts";
import { auditNodeCommands } from "../audit/node-commands.ts";
import { addRevealCommand } from "../audit/reveal-command.ts";
import { AddressChange } from "../config-group/address-change.ts";
import { LeaderTasks } from "../config-group/leader-tasks.ts";
import { NodeClient } from "../config-group/node-client.ts";
import { StoredMembers } from "../config-group/stored-members.ts";
import { startStep } from "../errors.ts";
import { ExitCode } from "../exit-code.ts";
import type { UnderReplicatedGroup } from "../gen/groups.ts";
import { addBackupService } from "../groups/backup-service.ts";
import { groupOptionsOn } from "../groups/group-limits.ts";
import { GroupReconciler } from "../groups/group-reconciler.ts";
import { GroupRecords } from "../groups/group-records.ts";
import { HostedGroups } from "../groups/hosted-groups.ts";
import { LocalMetadata } from "../groups/local-metadata.ts";
import { MovedReplicas } from "../groups/moved-replicas.ts";
import { logRecovery } from "../groups/recovery-log.ts";
import { canRebuild, isRepair } from "../groups/repair-policy.ts";
import { addDigestService } from "../health/digest-service.ts";
import { DiskGuard } from "../health/disk-guard.ts";
import { MemberWatch } from "../health/member-watch.ts";
import { NodeHealth } from "../health/node-health.ts";
import { ReplicaCheck } from "../health/replica-check.ts";
import { Scrubber } from "../health/scrubber.ts";
import { GROUPS } from "../metadata/group-entry.ts";
import { labelsOf } from "../metadata/labels.ts";
import { ACL_ROOT, CONFIG_GROUP_ID } from "../metadata/names.ts";
import { readAbandoned, recordOwnAbandonment } from "../recovery/abandoned-nodes.ts";
import { finishAbandonments, onOwnAbandonment } from "../recovery/abandonment.ts";
import { passOnAbandonment } from "../recovery/stored-abandonment.ts";
import { addSurvivorService } from "../recovery/survivor-service.ts";
import { ClusterWitnessStore } from "../witness/cluster-witness-store.ts";
import { addWitnessService } from "../witness/witness-service.ts";
import { Announcer } from "./announcer.ts";
import { Drain } from "./drain.ts";
import { afterListening, isSecondCluster, withCommands } from "./founding.ts";
import type { NodeDeps, OpenNode, StartingNode } from "./node-options.ts";
import type { NodeSettings } from "./node-settings.ts";
import { addReportService } from "./report-service.ts";

/** How long startup waits for the groups to open before the node listens. */
const OPENING_MS = 5000;

interface ConfigGroup {
  readonly group: RaftGroup<KvResult>;
  readonly stateMachine: KvStateMachine;
  readonly log: ReturnType<DataDirectory["log"]>;
  readonly snapshots: ReturnType<DataDirectory["snapshots"]>;
  readonly leaderTasks: LeaderTasks;
  readonly addresses: AddressChange;
}

/** Wires up the parts of a node, and stops them in reverse order. */
export class NodeHost {
  readonly node: StartingNode;
  readonly #settings: NodeSettings;
  readonly #space: DiskGuard;
  readonly #storedMembers: StoredMembers;
  readonly #members = new MemberWatch();
  #reconciler: GroupReconciler | null = null;
  #scrubber: Scrubber | null = null;
  #hosted: HostedGroups | null = null;
  #metadata: LocalMetadata | null = null;
  #announcer: Announcer | null = null;
  #addresses: AddressChange | null = null;
  #storedAcl: StoredAcl | null = null;
  #audit: AuditTrail | null = null;
  #onApplied: () => void = ignore;
  #closing: Promise<void> | null = null;
  readonly #listening = Promise.withResolvers<void>();
  readonly #directoryDeps: NodeDeps;
  #isAbandoned = false;
  /** The config group has applied entries that a recovery has discarded, so it must start empty. */
  #isOutdated = false;

  constructor(settings: NodeSettings, directory: DataDirectory, deps: NodeDeps) {
    const { identity, security, logger, rpc, kinds } = settings;
    const { members } = identity;
    const loggerFor = (component: string): Logger => logger.child?.({ component }) ?? logger;
    // A low limit on requests must not apply to the entries that this node fetches for a repair.
    const maxFrameBytes = Math.max(rpc.maxFrameBytes ?? 0, DEFAULTS.maxFrameBytes);
    const { authorize } = security.serverOptions;
    const own = identity.advertise ?? members.find(({ nodeId }) => nodeId === identity.nodeId);
    // Other machines cannot have joined a node on a loopback address.
    const search =
      settings.search === undefined && isLoopback(own?.host ?? "localhost")
        ? undefined
        : afterListening(this.#listening.promise, settings.search);
    const raft = new RaftServer(
      {
        ...identity,
        ...settings.links,
        zone: settings.labels.zone,
        leaderPriority: (id, groupId) => this.#metadata?.leaderPriority(id, groupId) ?? 0,
        stores: directory.peers,
        cluster: {
          groupId: CONFIG_GROUP_ID,
          search,
          hasSeed: settings.hasSeed,
          onAbandoned: (error) => this.#onAbandoned(error),
        },
        rpcServer: {
          ...rpc,
          ...security.serverOptions,
          ...(authorize && { authorize: explainDenials(authorize) }),
        },
        rpcClient: { maxFrameBytes, ...security.clientOptions },
        isMember: security.isMember,
      },
      { logger: loggerFor("raft"), clusterClock: this.#members, ...deps.raft },
    );
    const client = new NodeClient(
      () => {
        const known = raft
          .groups()
          .find(({ groupId }) => groupId === CONFIG_GROUP_ID)?.configuration;
        return known === undefined || known.members.length === 0
          ? { members, voters: members.map((member) => member.nodeId) }
          : known;
      },
      () => security.clientOptions,
    );
    const denials = new DenialLog(loggerFor("audit"));
    addDigestService(raft.rpc.commands, raft);
    this.#settings = settings;
    this.#directoryDeps = deps;
    this.#storedMembers = new StoredMembers(directory, logger);
    this.#space = new DiskGuard(
      directory.path,
      raft,
      client,
      loggerFor("disk"),
      directory.fileSystem,
    );
    this.node = {
      raft,
      directory,
      client,
      denials,
      audited: new AuditedCommands(
        raft.nodeId,
        client,
        security.isMember ?? (() => true),
        loggerFor("audit"),
        settings.auditRetentionMs > 0,
      ),
      guard: new AclGuard((caller) => security.hasAllPermissions(caller), denials),
      check: new ReplicaCheck(raft, client, loggerFor("replicas"), settings.compareEveryMs),
      loggerFor,
      groupOptions: (options) => groupOptionsOn(settings, options),
      addKinds: (source) => kinds.add(source),
    };
  }

  /** Opens the config group with its services, and creates the reconciler that follows its cluster metadata. */
  async openConfigGroup(recoveryProblem: string): Promise<OpenNode> {
    const { node } = this;
    const { raft, directory, client, guard, check } = node;
    const { identity, labels, security, kinds, logger } = this.#settings;
    const { nodeId } = identity;
    const space = this.#space;
    const abandoned = await readAbandoned(directory.path, directory.fileSystem).catch(
      (err: unknown) => {
        logger.warn({ err }, "cannot read the abandoned nodes");
        return [];
      },
    );
    const config = await this.#addConfigGroup();
    const { group, stateMachine, log, leaderTasks, addresses } = config;
    await addresses.check();
    await this.#members.start(raft, group);
    group.onOutside(() => {
      if (group.status().isRemoved) {
        logger.warn({}, "this node was removed from the cluster; stop it");
      }
    });
    const commands = raft.commands(CONFIG_GROUP_ID);
    const auditLogger = node.loggerFor("audit");
    this.#startAudit(config, auditLogger);
    const { acl, aclSender } = this.#serveTrees(config);
    const source = new LocalMetadata(group, stateMachine);
    this.#metadata = source;
    addLocateCommand(raft.rpc.commands, (id) => source.locateOrRemoved(id));
    const groupsLogger = node.loggerFor("groups");
    const reconciler = this.#followMetadata(config, source, groupsLogger);
    onChange(stateMachine.directory, ACL_ROOT, () => guard.renew());
    const underReplicated = (): UnderReplicatedGroup[] =>
      source.underReplicated((groupId) => raft.group(groupId)?.configuration.voters ?? []);
    const drain = new Drain(raft, (id, groupId) => source.leaderPriority(id, groupId));
    const announcer = new Announcer({
      configGroup: group,
      client,
      own: () => ({ ...labels, isDrained: drain.isOn }),
      advertised: this.#settings.advertised,
      stateMachine,
      topology: () => source.topology(),
      logger,
    });
    this.#announcer = announcer;
    this.#scrubber = new Scrubber(raft, this.#settings.scrubBytesPerSecond, groupsLogger);
    const health = new NodeHealth({
      scrubber: this.#scrubber,
      reconciler,
      group,
      stateMachine,
      metadata: source,
      members: this.#members,
      client,
      ignoresRoles: () => security.serverOptions.auth !== undefined && !acl.isOn,
      rejections: () => raft.transport.rejections(),
    });
    addReportService(commands, {
      health,
      nodeId,
      labels,
      announcer,
      reconciler,
      kinds,
      drain,
      check,
      space,
      underReplicated,
      isAclUnchanged: (index) => isAclUnchanged(group, log, index),
      aclSender,
      ports: this.#settings.ports,
      abandoned,
    });
    auditNodeCommands(node.audited, raft);
    const recovery = {
      ...node,
      configGroup: group,
      stateMachine,
      reconciler,
      source,
      security,
      logger,
      problem: recoveryProblem,
      restart: this.#settings.restart,
      audit: this.#audit,
    };
    addSurvivorService(recovery);
    onOwnAbandonment(recovery, (error) => this.#onAbandoned(error));
    leaderTasks.add(
      (term) => finishAbandonments(term, recovery),
      (err) => logger.warn({ err }, "cannot finish a recovery; retrying"),
    );
    void passOnAbandonment(recovery);
    addWitnessService(commands, group, stateMachine);
    leaderTasks.add((term) => finishResizes(term, group, source, client, groupsLogger));
    addAclService(commands, {
      group,
      acl,
      security,
      leaderTasks,
      logger: auditLogger,
      audit: this.#audit,
    });
    return {
      ...node,
      configGroup: group,
      configState: stateMachine,
      leaderTasks,
      health,
      underReplicated,
      locate: (groupId) => source.locate(groupId),
      labelsOf: (id) => labelsOf(id === nodeId ? labels : source.topology().nodes.get(id)),
      advertisedBy: (member) => announcer.advertisedBy(member),
      failureDomains: () => source.failureDomains(),
    };
  }

  async #addConfigGroup(): Promise<ConfigGroup> {
    const { node } = this;
    const { raft, directory } = node;
    const { identity, storage, logger, seeds, onFailed } = this.#settings;
    const { members } = identity;
    const stateMachine = new KvStateMachine();
    let snapshots = directory.snapshots(CONFIG_GROUP_ID);
    const [firstId] = members.map((member) => member.nodeId).toSorted((a, b) => a - b);
    const leaderTasks = new LeaderTasks((err) => logger.error({ err }, "a leader task failed"));
    const onRecovery = logRecovery(logger, CONFIG_GROUP_ID);
    let log = directory.log(CONFIG_GROUP_ID, { ...storage, onRecovery });
    const lastKnown = await this.#storedMembers.read();
    const peers = [...members, ...lastKnown];
    this.#addresses = new AddressChange({ ...node, logger, seeds, lastKnown });
    const served: ServedGroup<KvResult> = {
      groupId: CONFIG_GROUP_ID,
      hasUniqueId: true,
      stateMachine,
      log,
      snapshots,
      options: node.groupOptions(),
      firstLeader: directory.peers.founding.hasVoted ? undefined : firstId,
      assumedLevel: KNOWN_FEATURE_LEVEL,
      rebuildPeers: (error) => (canRebuild(error, storage) ? peers : null),
      onFailed: (error) => {
        this.#isOutdated = error.cause instanceof DiscardedEntryError;
        if (isSecondCluster(error)) {
          this.#reconciler?.stop();
        }
        onFailed(withCommands(error));
      },
      onLeading: (term) => leaderTasks.onLeading(term),
      onApplied: () => this.#onApplied(),
      onMemberChange: ({ connection }, next) =>
        this.#audit?.follow(connection.peer, memberEvent(next)) ?? ignore,
    };
    const group = await raft.addGroup(served).catch((error: unknown) => {
      if (!isRepair(error)) {
        throw error;
      }
      log = directory.log(CONFIG_GROUP_ID, storage);
      snapshots = directory.snapshots(CONFIG_GROUP_ID);
      return raft.addGroup({ ...served, log, snapshots });
    });
    return { group, stateMachine, log, snapshots, leaderTasks, addresses: this.#addresses };
  }

  #startAudit(config: ConfigGroup, logger: Logger): void {
    const { security, auditRetentionMs: retentionMs } = this.#settings;
    const commands = this.node.raft.commands(CONFIG_GROUP_ID);
    if (retentionMs > 0) {
      const isMember = security.isMember ?? (() => true);
      this.#audit = new AuditTrail({ ...config, retentionMs, isMember, logger });
      addRevealCommand(commands, this.#audit, this.node.guard);
      addReportCommand(commands, this.#audit, isMember);
    }
  }

  /** Serves the configuration tree and the cluster metadata, under the ACL that it returns. */
  #serveTrees({ group, stateMachine, log, snapshots }: ConfigGroup): {
    acl: LocalAcl;
    aclSender: AclSender;
  } {
    const { raft, directory, client, guard } = this.node;
    const commands = raft.commands(CONFIG_GROUP_ID);
    const source = new AclSource(stateMachine.directory, () => guard.renew());
    const acl = new LocalAcl(source, () => raft.isFoundedWithLogins);
    this.#storedAcl = new StoredAcl(group, log);
    const { security, logger } = this.#settings;
    const age = new AclAge({
      group,
      source,
      askVoters: () => confirmAcl(group, () => client.witnessRaft),
      fetchCopy: async () => {
        const others = group.configuration.members.filter(({ nodeId }) => nodeId !== raft.nodeId);
        try {
          source.adopt(await fetchAcl(client.witnessRaft, others, source.copy));
        } catch (err) {
          logger.debug({ err }, "failed to copy the permissions of another node");
        }
      },
    });
    guard.follow(acl, age, this.#storedAcl, security.allowStalePermissions);
    const hasSpace = (): boolean => this.#space.hasSpace;
    addKvCommands(commands, group, stateMachine, { guard, hasSpace, joinPuts: true });
    addDirectoryCommands(commands, group, stateMachine);
    addBackupService(commands, { group, snapshots, identity: () => directory.identity });
    return { acl, aclSender: new AclSender(stateMachine.directory, () => age.replicaAgeMs()) };
  }

  #followMetadata(
    { group, stateMachine }: ConfigGroup,
    source: LocalMetadata,
    logger: Logger,
  ): GroupReconciler {
    const { raft, directory, client, guard } = this.node;
    const { identity, security, kinds } = this.#settings;
    const { nodeId } = identity;
    const shared = {
      guard,
      hasSpace: () => this.#space.hasSpace,
      peerSecurity: () => security,
      witnesses: new ClusterWitnessStore(() => client.witnessRaft),
    };
    this.#hosted = new HostedGroups(raft, directory, this.#settings, logger, shared, kinds);
    const reconciler = new GroupReconciler({
      nodeId,
      source,
      records: new GroupRecords(directory, directory.fileSystem),
      hosted: this.#hosted,
      moved: new MovedReplicas(nodeId, client),
      deletesMoved: this.#settings.deletesMoved,
      logger,
    });
    this.#reconciler = reconciler;
    onChange(stateMachine.directory, GROUPS, () => reconciler.scheduleChanged());
    this.#onApplied = () => {
      this.#announcer?.onApplied();
      if (source.hasOtherNodes()) {
        reconciler.schedule();
        this.#storedMembers.store(group.configuration);
      }
    };
    this.#storedMembers.store(group.configuration);
    return reconciler;
  }

  /** Starts the other groups and listens. Resolves with the port. */
  async serve(): Promise<number> {
    const reconciler = this.#reconciler;
    await startStep(ExitCode.dataDirectory, "cannot list the groups in the data directory", () =>
      reconciler?.start(),
    );
    // A group that waits for other members to repair its log may take longer.
    await Promise.race([reconciler?.settled(), sleep(OPENING_MS, null, { ref: false })]);
    const {
      nodeId,
      members,
      listen = members.find((member) => member.nodeId === nodeId),
    } = this.#settings.identity;
    const action = `cannot listen${listen === undefined ? "" : ` on ${formatAddress(listen)}`}`;
    const port = await startStep(ExitCode.listen, action, () => this.node.raft.listen());
    this.#listening.resolve();
    this.#storedAcl?.onListening();
    this.#announcer?.onListening();
    return port;
  }

  /** Stops serving at once, whatever `onFailed` does. */
  #onAbandoned(error: RaftError): void {
    const { logger, onFailed } = this.#settings;
    if (this.#isAbandoned) {
      return;
    }
    this.#isAbandoned = true;
    logger.error({ error, detail: error.message }, "a recovery has abandoned this node");
    try {
      recordOwnAbandonment(this.node.directory.path, error);
    } catch (err) {
      logger.error({ err }, "cannot record that this node is abandoned");
    }
    this.#reconciler?.stop();
    // `close` reports a failure.
    this.node.raft.groups().forEach((group) => void group.close().catch(ignore));
    this.node.raft.close(0).catch(ignore);
    onFailed(error);
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    const { raft, directory, client, check } = this.node;
    this.#reconciler?.stop();
    this.#announcer?.close();
    this.#members.close();
    check.close();
    await this.#addresses?.close();
    await this.#space.close();
    await this.#scrubber?.close();
    // Other nodes take over leadership first, so that no client waits for an election.
    await raft.transferLeadership();
    try {
      await raft.close();
      if (this.#isOutdated) {
        await this.#hosted?.setAside(CONFIG_GROUP_ID);
      }
    } finally {
      await this.#reconciler?.settled();
      await this.#hosted?.close();
      await client.close();
      await this.#storedMembers.written;
      await directory.close();
    }
    if (raft.refusal !== null) {
      await discardBlank(directory.path, this.#directoryDeps);
    }
  }
}
