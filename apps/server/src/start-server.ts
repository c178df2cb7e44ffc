import { ExitCode, startNode, type RunningNode } from "@dt/cluster";
import { FreshAcl, startStep, NODE_RULES } from "@dt/cluster/internal";
import { treeMemory } from "@dt/kv";
import { addBroker, offlineQueue, type Broker } from "@dt/mq/broker";
import type { RaftError } from "@dt/raft";
import type { FileSystem } from "@dt/raft-log-file";
import { memoryBudget } from "@dt/rpc/internal";
import { offlineStore } from "@dt/service/internal";
import type { Logger } from "pino";
import { pickKnown } from "@dt/codec/internal";
import { seedSearch } from "./bootstrap/discovery.ts";
import { withBindableHosts } from "./config/dual-stack.ts";
import type { ServerConfig } from "./config/server-config.ts";
import { ClientAccess } from "./endpoints/client-access.ts";
import { Endpoints } from "./endpoints/endpoints.ts";
import { findConsole } from "./http/console/console-files.ts";
import { NodeHttp } from "./http/node-http.ts";
import { isLaunched } from "./process/launcher.ts";
import { registeredKinds } from "./registered-kinds.ts";
import { RolloutController } from "./releases/rollout-controller.ts";
import { CertificateWatch } from "./security/certificate-watch.ts";
import { FileWatch } from "./security/file-watch.ts";
import { Security } from "./security/security.ts";
import { LocalStores } from "./stores/local-stores.ts";

/** Dependencies that an application can replace when it embeds the server. */
export interface ServerDeps {
  /** The file system of the data directory. Default: the local file system. */
  readonly fileSystem?: FileSystem;
}

/** A running server. */
export interface RunningServer {
  readonly port: number;
  /** Reloads certificates, users and tokens, and ends revoked logins. Throws DT_SERVER_CONFIG and then changes nothing. */
  reloadSecurity(): void;
  /**
   * Rejects new requests, completes pending ones, syncs, and releases all resources. Idempotent.
   * Rejects at the end if something could not be closed.
   */
  close(): Promise<void>;
}

/**
 * Starts a cluster node with a broker, and adds security, HTTP and the endpoints for etcd and Kafka clients. Throws
 * DT_SERVER_START and leaves nothing open.
 */
export async function startServer(
  configured: ServerConfig,
  logger: Logger,
  onGroupFailed: (error: RaftError) => void,
  deps: ServerDeps = {},
  restart?: () => void,
): Promise<RunningServer> {
  const given = await withBindableHosts(configured);
  memoryBudget.limitBytes = given.memoryBudgetBytes ?? memoryBudget.limitBytes;
  treeMemory.limitBytes = given.treeMemoryBytes ?? treeMemory.limitBytes;
  const { reloadEveryMs = 0 } = given;
  // Created first, so that it notices a change during startup.
  const files = reloadEveryMs === 0 ? null : new FileWatch(given.security, logger);
  const security = await startStep(
    ExitCode.config,
    "cannot load keys and credentials",
    () => new Security(given.security),
  );
  if (security.passwordWarning !== null) {
    logger.warn({}, security.passwordWarning);
  }
  if (given.http?.console === true) {
    await startStep(
      ExitCode.config,
      "cannot serve the console without the package @dt/console",
      findConsole,
    );
  }
  const http = given.http === null ? null : new NodeHttp(given.http, given, security, logger);
  const config = http?.monitor.measured(given) ?? given;
  const endpoints = new Endpoints();
  let node: RunningNode<Broker & { readonly stores: LocalStores }> | null = null;
  const close = async (): Promise<void> => {
    http?.monitor.enter("stopping");
    await endpoints.close();
    try {
      await node?.close();
    } finally {
      await http?.close();
    }
  };
  try {
    node = await startNode(
      {
        ...pickKnown(config, NODE_RULES),
        security,
        logger,
        seeds: (config.seeds ?? []).concat(config.seed ?? []),
        // The launcher starts all nodes of its cluster itself.
        search:
          isLaunched() && config.seed === undefined
            ? undefined
            : seedSearch(config, security, logger),
        hasSeed: config.seed !== undefined,
        ports: portsOf(config),
        advertised: { etcd: config.etcd?.advertise, kafka: config.kafka?.advertise },
        onFailed: onGroupFailed,
        recovery: restart && { queue: offlineQueue, offlineStore, restart },
        async beforeOpen(starting) {
          security.logDenials(starting.denials);
          // Probes get a response while a long log is read.
          await startStep(ExitCode.listen, "cannot listen for HTTP", () => http?.listen(starting));
        },
        setup(open) {
          const broker = addBroker(open);
          open.addKinds(registeredKinds(broker));
          const stores = new LocalStores(open);
          const controller = new RolloutController(open, logger);
          const acl = new FreshAcl(open.guard, open.configGroup);
          http?.open(acl, open, stores, () => controller.metrics());
          return { ...broker, stores };
        },
      },
      { ...deps, raft: http?.monitor.raftDeps },
    );
    const { raft, client, guard, denials, port, services, locate } = node;
    const access = new ClientAccess(security, guard, denials);
    await endpoints.start({
      config,
      raft,
      client: (caller) => (caller === undefined ? client : client.onBehalfOf(caller)).raft,
      ...services,
      locate,
      advertisedBy: node.advertisedBy,
      access,
      logger,
    });
    const watch = new CertificateWatch(() => security.validities, logger);
    const reloadSecurity = (): void => {
      security.reload(raft);
      client.reload();
      http?.reload();
      endpoints.reload();
      watch.check(Date.now());
    };
    http?.monitor.enter("serving");
    files?.start(reloadEveryMs, reloadSecurity);
    return {
      port,
      reloadSecurity: () => (files === null ? reloadSecurity() : files.reloadNow(reloadSecurity)),
      close(): Promise<void> {
        watch.close();
        files?.close();
        return close();
      },
    };
  } catch (error) {
    // The operator needs the reason for the failed start, even if closing fails too.
    await close().catch((failure: unknown) =>
      logger.error({ error: failure }, "failed to close the node"),
    );
    throw error;
  }
}

/** HTTP counts only with its API, because probes and metrics concern one node. */
function portsOf({ http, etcd, kafka }: ServerConfig): string[] {
  const served = { http: http?.api === true, etcd: etcd !== null, kafka: kafka !== null };
  return Object.entries(served).flatMap(([name, isServed]) => (isServed ? name : []));
}
