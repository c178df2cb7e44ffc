import { hostname } from "node:os";
import { CONFIG_GROUP_ID, type OpenNode, type StartingNode } from "@dt/cluster";
import type { FreshAcl, NodeClient } from "@dt/cluster/internal";
import type { Logger } from "pino";
import type { HttpConfig, ServerConfig } from "../config/server-config.ts";
import type { Family } from "../metrics/family.ts";
import { isCertified } from "../security/certified-name.ts";
import type { Security } from "../security/security.ts";
import type { LocalStores } from "../stores/local-stores.ts";
import { ReleaseRoutes } from "./config/release-routes.ts";
import { Admission } from "./console/admission.ts";
import { auditRoute } from "./console/audit-routes.ts";
import { clusterRoutes } from "./console/cluster/cluster-routes.ts";
import { browseRoute } from "./console/config/browse-route.ts";
import { ConfigRoutes } from "./console/config/config-routes.ts";
import { keyRoute } from "./console/config/key-route.ts";
import { leaseRoutes } from "./console/config/lease-routes.ts";
import { serviceRoute } from "./console/cluster/service-route.ts";
import { consoleFiles, toConsole } from "./console/console-files.ts";
import { jobRoute } from "./console/jobs/job-route.ts";
import { LoadCopies } from "./console/load/load-copies.ts";
import { LoadHistory } from "./console/load/load-history.ts";
import { queueRoutes } from "./console/queue/queue-routes.ts";
import { SessionLogin } from "./console/session-login.ts";
import { HostGuard } from "./host-guard.ts";
import { HttpLogin } from "./http-login.ts";
import { HttpPort } from "./http-port.ts";
import { Monitor } from "./monitor.ts";
import type { Route } from "./route.ts";
import { TreeRoutes } from "./tree/tree-routes.ts";

/** A node's HTTP port: probes, metrics, and optionally the tree API and the console. */
export class NodeHttp {
  readonly monitor: Monitor;
  readonly #http: HttpConfig;
  readonly #security: Security;
  readonly #login: HttpLogin;
  readonly #sessions: SessionLogin;
  readonly #config: ServerConfig;
  readonly #logger: Logger;
  /** These are null until `listen`. */
  #port: HttpPort | null = null;
  #releases: ReleaseRoutes | null = null;
  #tree: TreeRoutes | null = null;
  #stores: LocalStores | null = null;
  #releaseMetrics: () => Family[] = () => [];
  readonly #admission: Admission;
  /** Empty until the config group is open. */
  #cluster: OpenNode | null = null;

  constructor(http: HttpConfig, config: ServerConfig, security: Security, logger: Logger) {
    this.#http = http;
    this.#config = config;
    this.#logger = logger;
    this.#security = security;
    this.#login = new HttpLogin(() => security.loginOptions);
    this.#sessions = new SessionLogin(this.#login, (identity) => security.isAdmin(identity));
    const load = http.console ? new LoadHistory() : null;
    this.monitor = new Monitor(CONFIG_GROUP_ID, this.#sessions, load);
    this.#admission = new Admission(this.#sessions, (identity) => security.isAdmin(identity));
  }

  /** Rejects with the system error. */
  async listen({ raft, directory, check, client }: StartingNode): Promise<void> {
    const [http, config, security, logger] = [
      this.#http,
      this.#config,
      this.#security,
      this.#logger,
    ];
    this.#tree = new TreeRoutes(this.#sessions, client, http.maxConnections);
    this.#releases = new ReleaseRoutes(this.#admission, client, this.#tree.watches, logger);
    this.#port = new HttpPort({
      routes: new Map([
        ...this.monitor.routes,
        ...(http.api || http.console ? [...this.#tree.routes, ...this.#releases.routes] : []),
        ...(http.console ? this.#consoleRoutes(config, client) : []),
      ]),
      guard: new HostGuard(namesOf(http, config), (name) =>
        isCertified(security.loginOptions.tls, name),
      ),
      tls: security.loginOptions.tls ?? null,
      maxConnections: http.maxConnections,
      logger,
    });
    this.monitor.watch({
      raft,
      directory,
      validities: () => this.#security.validities,
      check,
      underReplicated: () => this.#cluster?.underReplicated() ?? [],
      failureDomains: () => this.#cluster?.failureDomains() ?? [],
      health: () => this.#cluster?.health ?? null,
      others: () => [
        ...(this.#port?.metrics ?? []),
        ...(this.#releases?.metrics ?? []),
        ...this.#releaseMetrics(),
      ],
    });
    if (this.#http.console) {
      this.monitor.copies = new LoadCopies(raft.nodeId, client, raft);
    }
    await this.#port.listen(this.#http.listen);
  }

  /** Starts serving the tree, once the ACL is loaded. */
  open(
    acl: FreshAcl,
    cluster: OpenNode,
    stores: LocalStores,
    releaseMetrics: () => Family[],
  ): void {
    this.#releaseMetrics = releaseMetrics;
    this.#cluster = cluster;
    this.#stores = stores;
    this.#tree?.open(acl, stores);
    this.#admission.open(acl, cluster);
  }

  /** Applies the reloaded files of `security`. */
  reload(): void {
    const { tls } = this.#security.loginOptions;
    this.#login.reload();
    this.#sessions.endAll();
    if (tls !== undefined) {
      this.#port?.reloadTls(tls);
    }
  }

  async close(): Promise<void> {
    this.monitor.close();
    this.#releases?.close();
    await this.#port?.close();
  }

  #consoleRoutes({ clusterId, nodeId }: ServerConfig, client: NodeClient): [string, Route][] {
    return [
      ["/", { GET: toConsole }],
      ["/console/session", this.#sessions.route],
      ...clusterRoutes(
        { clusterId, nodeId },
        client,
        this.#admission,
        this.monitor,
        () => this.#cluster?.health ?? null,
      ),
      ["/console/config/", new ConfigRoutes(this.#admission, client).route],
      ["/console/browse", browseRoute(client, this.#admission, () => this.#stores)],
      ["/console/audit", auditRoute(client, this.#admission)],
      ["/console/services", serviceRoute(client, this.#admission)],
      ["/console/keys/", keyRoute(client, this.#admission)],
      ...queueRoutes(client, this.#admission),
      ["/console/jobs.json", jobRoute(client, this.#admission)],
      ...leaseRoutes(client, this.#admission),
      ["/console/", consoleFiles(clusterId)],
    ];
  }
}

/** Returns the host names under which clients may address this node. */
function namesOf({ listen, allowedHosts }: HttpConfig, config: ServerConfig): string[] {
  const own = config.members.filter(({ nodeId }) => nodeId === config.nodeId);
  return [
    hostname(),
    ...[listen, config.listen, config.advertise, ...own].map(({ host }) => host),
    ...allowedHosts,
  ];
}
