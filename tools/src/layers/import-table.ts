/** The allowed imports of an area: a folder or file directly under `src`. An absent list allows everything. */
export interface AreaRule {
  /** Other areas of the same package, by folder name or by file name without `.ts`. */
  readonly areas?: readonly string[];
  /** Modules from outside the package: @dt packages, `node:` modules, third parties. */
  readonly modules?: readonly string[];
}

export interface PackageRule {
  /** Packages of this repository that the package may depend on, by folder name. */
  readonly imports: readonly string[];
  /** The packages in `imports` that only the listed areas may import. */
  readonly importsOnlyFrom?: Readonly<Record<string, readonly string[]>>;
  readonly areas?: Readonly<Record<string, AreaRule>>;
  /** All areas, from the bottom. Each may import only those before it. */
  readonly order?: readonly string[];
  /** Areas that are pure functions of their input: no async, no generators, no randomness. */
  readonly pureAreas?: readonly string[];
}

export type ImportTable = Readonly<Record<string, PackageRule>>;

/** The layers of the repository: which package may import which. Apps and tools may import anything. */
export const IMPORT_TABLE: ImportTable = {
  codec: { imports: [] },
  fiber: { imports: [] },
  rpc: { imports: ["codec"] },
  raft: {
    imports: ["codec", "fiber", "rpc"],
    importsOnlyFrom: { rpc: ["transport", "client"] },
    areas: {
      core: { areas: ["entry"], modules: ["@dt/codec"] },
      log: { areas: ["core", "entry", "errors"] },
      node: { areas: ["core", "entry", "log", "errors", "gen"] },
      transport: { areas: ["node", "log", "core", "entry", "errors", "gen"] },
      client: { areas: ["transport", "core", "errors", "gen"] },
    },
    pureAreas: ["core"],
  },
  "raft-log-file": { imports: ["codec", "fiber", "raft"] },
  kv: { imports: ["codec", "rpc", "raft"] },
  cluster: {
    imports: ["codec", "rpc", "raft", "raft-log-file", "kv"],
    order: [
      // Generated code, and the files directly under src.
      "gen",
      "exit-code",
      "errors",
      "error-code",
      "address",
      "loopback",
      "commands",
      "time-limit",
      "retry-until",
      // The folders. ARCHITECTURE.md describes them.
      "metadata",
      "config-group",
      "status",
      "placement",
      "witness",
      "audit",
      "acl",
      "groups",
      "health",
      "admin",
      "offline",
      "backup",
      "recovery",
      "node",
      // The entry points.
      "index",
      "internal",
    ],
  },
  service: { imports: ["codec", "rpc", "raft", "cluster"] },
  mq: {
    imports: ["codec", "rpc", "raft", "kv", "cluster"],
    importsOnlyFrom: { kv: ["topic", "broker"], cluster: ["topic", "broker"] },
  },
  "kv-etcd": { imports: ["codec", "rpc", "kv"] },
  "mq-kafka": { imports: ["codec", "rpc", "raft", "mq"] },
  // No package lists the test kit, so only tests can import it.
  "test-kit": { imports: [] },
};
