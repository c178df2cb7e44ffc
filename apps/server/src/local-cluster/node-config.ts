import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { stringify } from "yaml";
import type { ClusterDescription } from "./cluster-file.ts";
import type { ClusterNode } from "./cluster-node.ts";

/** Sections of the server configuration that are written to the file of every node. */
export interface NodeSettings {
  readonly raft?: Readonly<Record<string, number | boolean>>;
  readonly storage?: Readonly<Record<string, number | string>>;
  readonly snapshot?: Readonly<Record<string, number>>;
  readonly compare?: { readonly everySeconds: number };
  readonly limits?: Readonly<Record<string, number>>;
  readonly log?: { readonly level: string };
  /** Applies to nodes with an HTTP port. */
  readonly http?: { readonly maxConnections: number };
  readonly stop?: { readonly timeoutMs: number };
  /** `listen` is only for a single node. With the `kafka` and `etcd` options, each node gets its own port. */
  readonly kafka?: { readonly listen?: { readonly port: number }; readonly [key: string]: unknown };
  readonly etcd?: { readonly listen?: { readonly port: number }; readonly [key: string]: unknown };
  readonly tls?: Readonly<Record<string, string>>;
  readonly auth?: Readonly<Record<string, string | boolean | readonly string[] | object>>;
}

/** Writes a node's configuration file. A node that is not an initial member learns the members from the cluster. */
export function writeNodeConfig(
  node: ClusterNode,
  { clusterId, nodes }: ClusterDescription,
  settings: NodeSettings,
): void {
  const members = nodes
    .filter(({ joins = false }) => !joins)
    .map(({ nodeId: id, host, port }) => ({ id, host, port }));
  const listenOn = (port: number | null, section: object | undefined): object | undefined =>
    port === null ? section : { ...section, listen: { port } };
  // Undefined sections and keys are omitted.
  const config = {
    ...(members.some(({ id }) => id === node.nodeId)
      ? { cluster: { id: clusterId, members } }
      : { cluster: { id: clusterId, join: true }, listen: { host: node.host, port: node.port } }),
    node: { id: node.nodeId, zone: node.zone ?? undefined },
    dataDir: "./data",
    ...settings,
    http:
      node.httpPort === null
        ? undefined
        : listenOn(node.httpPort, { api: true, console: true, ...settings.http }),
    kafka: listenOn(node.kafkaPort, settings.kafka),
    etcd: listenOn(node.etcdPort, settings.etcd),
  };
  mkdirSync(dirname(node.configFile), { recursive: true });
  writeFileSync(node.configFile, stringify(config));
}
