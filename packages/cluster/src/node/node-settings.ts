import type { Member, RaftServerConfig, ResolvedGroupOptions, RaftError } from "@dt/raft";
import { resolveGroupOptions } from "@dt/raft/internal";
import { resolveFileLogOptions } from "@dt/raft-log-file/internal";
import { loggerOf } from "@dt/rpc/internal";
import type { ClusterSecurity } from "../acl/cluster-security.ts";
import { GroupKinds } from "../groups/group-kinds.ts";
import { type NodeLabels, encodeNodeEntry, labelsOf } from "../metadata/labels.ts";
import { BUILT_IN_KINDS } from "../metadata/names.ts";
import type { NodeLogger, NodeOptions } from "./node-options.ts";
import { checkAccess } from "./open-access.ts";

const COMPARE_EVERY_MS = 600_000;

const SCRUB_BYTES_PER_SECOND = 4 << 20;

const NO_SECURITY: ClusterSecurity = {
  serverOptions: {},
  clientOptions: {},
  isMember: undefined,
  hasAllPermissions: () => true,
  isAdmin: () => true,
};

/** The options of a node, with the defaults filled in. */
export interface NodeSettings {
  readonly identity: Pick<RaftServerConfig, "clusterId" | "nodeId" | "listen" | "advertise"> & {
    readonly members: readonly Member[];
  };
  readonly links: Pick<NodeOptions, "failoverBehindProxy">;
  readonly labels: NodeLabels;
  readonly kinds: GroupKinds;
  /** Whether a moved replica of this kind is deleted. Undefined if that depends on the replica. */
  readonly deletesMoved: (kind: string) => boolean | undefined;
  readonly logger: NodeLogger;
  readonly rpc: NonNullable<NodeOptions["rpc"]>;
  readonly group: ResolvedGroupOptions;
  readonly storage: ReturnType<typeof resolveFileLogOptions>;
  readonly security: ClusterSecurity;
  readonly restart: (() => void) | undefined;
  readonly seeds: NonNullable<NodeOptions["seeds"]>;
  readonly search: NodeOptions["search"];
  readonly hasSeed: boolean;
  readonly ports: readonly string[];
  readonly advertised: NonNullable<NodeOptions["advertised"]>;
  readonly auditRetentionMs: number;
  readonly compareEveryMs: number;
  readonly scrubBytesPerSecond: number;
  readonly onFailed: (error: RaftError) => void;
}

/** Fills in the defaults. Throws for an unprotected address, for invalid labels, group or storage options, and for a kind whose name is taken. */
export function resolveSettings(options: NodeOptions<unknown>): NodeSettings {
  const { clusterId, nodeId, members, listen, advertise, rpc = {} } = options;
  const logger: NodeLogger = loggerOf(options.logger);
  checkAccess(options);
  const labels = labelsOf(options);
  encodeNodeEntry(labels);
  const kinds = new GroupKinds();
  kinds.add(new Map(Object.entries(options.kinds ?? {})));
  return {
    identity: {
      clusterId,
      nodeId,
      members,
      ...(listen && { listen }),
      ...(advertise && { advertise }),
    },
    links: { failoverBehindProxy: options.failoverBehindProxy },
    labels,
    kinds,
    deletesMoved: (kind: string): boolean | undefined =>
      (BUILT_IN_KINDS.includes(kind) && options.kinds?.[kind] === undefined) ||
      options.deleteMovedReplicas,
    logger,
    rpc,
    group: resolveGroupOptions(options.group ?? {}),
    storage: resolveFileLogOptions(options.storage ?? {}),
    security: options.security ?? NO_SECURITY,
    restart: options.recovery?.restart,
    seeds: options.seeds ?? [],
    search: options.search,
    hasSeed: options.hasSeed ?? false,
    ports: options.ports ?? [],
    advertised: options.advertised ?? {},
    auditRetentionMs: options.auditRetentionMs ?? 0,
    compareEveryMs: options.compareEveryMs ?? COMPARE_EVERY_MS,
    scrubBytesPerSecond: options.scrubBytesPerSecond ?? SCRUB_BYTES_PER_SECOND,
    onFailed:
      options.onFailed ??
      ((error: Error) => logger.error({ error, detail: error.message }, "the config group failed")),
  };
}
