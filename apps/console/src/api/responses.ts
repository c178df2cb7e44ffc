// The server's responses to the console. Both sides use these types.

export interface NodeRow {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly zone?: string | undefined;
  readonly machine?: string | undefined;
  /** The node's role in the config group. */
  readonly role: "voter" | "observer";
  /** Why the node does not respond. Empty if it does. */
  readonly reason: string;
  /** The node transfers its leaderships away. */
  readonly isDrained: boolean;
  readonly groups: number;
  readonly leads: number;
  /** The node's own report, or null if it sent none. */
  readonly own: NodeFacts | null;
}

/** A node, with the risks of maintenance on it. */
export interface ManagedNode extends NodeRow {
  /** It is drained, leads no group that could move, and no quorum needs it. */
  readonly mayStop: boolean;
  /** The risk of stopping it temporarily. */
  readonly absence: Risk;
  /** The risk of removing it without a replacement. */
  readonly departure: Risk;
}

/** Groups that an operation makes unavailable (`stopped`) or unable to tolerate a failure (`fragile`). */
export interface Risk {
  readonly stopped: SomeGroups;
  readonly fragile: SomeGroups;
}

export interface NodeFacts {
  readonly version: string;
  /** Free space of the data file system, or 0 if unknown. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
  /** Problems that need an operator. */
  readonly alarms: readonly string[];
}

export interface GroupRow {
  readonly groupId: number;
  readonly kind: string;
  readonly voters: readonly number[];
  readonly replicas: number;
  /** The group is under-replicated while `replicas` is lower. */
  readonly wantedReplicas: number;
  /** 0 if no leader is known. */
  readonly leaderId: number;
  /** Number of voter failures that the group tolerates. Negative if it is unavailable. */
  readonly spare: number;
  readonly outlook: {
    /** Entries that the slowest replica has not stored yet. */
    readonly lag: number;
    /** The problem and its remedy. Empty for a healthy group. */
    readonly advice: string;
  };
  readonly problems: readonly { readonly nodeId: number; readonly reason: string }[];
}

export interface Cluster {
  readonly clusterId: string;
  /** The responding node. */
  readonly nodeId: number;
  /** Whether the user may act on nodes and groups. */
  readonly isAdmin: boolean;
  readonly nodes: readonly ManagedNode[];
  /** The first matching groups, least fault tolerant first. */
  readonly groups: readonly GroupRow[];
  /** Total number of matching groups. */
  readonly groupCount: number;
}

export interface Overview {
  readonly clusterId: string;
  /** The responding node. */
  readonly nodeId: number;
  readonly nodes: readonly NodeRow[];
  readonly groupCount: number;
  /** Groups that cannot accept writes. */
  readonly stopped: SomeGroups;
  /** Groups that cannot tolerate another failure. */
  readonly fragile: SomeGroups;
  /** Groups with fewer replicas than desired. */
  readonly underReplicated: SomeGroups;
  /** The largest replica lag of any group, in entries. */
  readonly lag: number;
  /** Groups that need attention, worst first. */
  readonly needy: readonly GroupRow[];
  readonly domains: readonly Domain[];
  /** Problems between the nodes that respond, such as a broken link or a wrong clock. */
  readonly warnings: readonly string[];
  /** The namespaces whose last rollout has failed. Only administrators get them. */
  readonly failedRollouts: readonly string[];
}

/** A zone or a machine. */
export interface Domain {
  readonly kind: "zone" | "machine";
  readonly name: string;
  readonly nodes: readonly number[];
  /** The groups that are unavailable if it fails, in addition to the nodes that are down. */
  readonly stopped: SomeGroups;
}

export interface SomeGroups {
  readonly count: number;
  /** The first few group ids. */
  readonly first: readonly number[];
}

/** One step of a rebalance: the group's new members, and its new leader unless that is 0. */
export interface Move {
  readonly groupId: number;
  readonly members: readonly number[];
  readonly leaderId: number;
}

export interface Moves {
  readonly moves: readonly Move[];
  /** Identifies the plan. Applying it is conditional on this. */
  readonly plan: string;
}

/** A response that a node also gives without a quorum. */
export interface Reading {
  /** The data is from one replica and may be out of date. */
  readonly isStale: boolean;
}

/** A key with its value, as the HTTP API returns it. */
export interface Entry {
  readonly key: string;
  /** A value has exactly one of these two fields. */
  readonly value?: string;
  readonly valueBase64?: string;
  readonly modRevision: number;
  readonly version: number;
  readonly createdAt: string;
  readonly updatedAt: string;
  readonly lease?: string;
}

export interface KeyView extends Reading {
  /** The view includes every write up to this revision. */
  readonly revision: number;
  /** The stores in which the user has a permission. */
  readonly stores: readonly string[];
  /** The store has no directories, so the listing has all keys that start with this key. */
  readonly isFlat: boolean;
  readonly mayWatch: boolean;
  readonly mayWrite: boolean;
  /** The value can contain secrets, so `entry` is null until it is revealed. */
  readonly isSecret: boolean;
  readonly entry: Entry | null;
  readonly listing: Listing | null;
}

export interface Listing {
  readonly entries: readonly ListedKey[];
  /** Number of keys that were compared with the filter. */
  readonly searched: number;
  readonly hasMore: boolean;
}

export interface ListedKey {
  readonly key: string;
  readonly kind: "value" | "directory";
  /** The start of the value. A list of large values omits some. */
  readonly value?: Shown;
  readonly updatedMs?: number;
  readonly isLeased?: boolean;
}

/** A key's lease and watchers. */
export interface KeyFacts {
  /** Null if the key has no lease. */
  readonly lease: { readonly remainingMs: number; readonly ttlMs: number } | null;
  readonly watchers: readonly Watcher[];
}

/** A client that watches a key. */
export interface Watcher {
  /** Empty if authentication is off. */
  readonly user: string;
  readonly address: string;
}

export interface KindLoad {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface LoadPoint {
  /** Seconds since the epoch. */
  readonly at: number;
  readonly reads: KindLoad | null;
  readonly writes: KindLoad | null;
  /** Produce requests. One request may carry many messages. */
  readonly produced: KindLoad | null;
  /** Messages per second. */
  readonly messages: number;
}

export interface Load {
  readonly slotSeconds: number;
  /** Start of the current slot, in seconds since the epoch on the node's clock. */
  readonly now: number;
  readonly last: number;
  readonly points: readonly LoadPoint[];
}

export interface Topic {
  readonly name: string;
  readonly partitions?: number;
  readonly replicas?: number;
  readonly wantedReplicas?: number;
  readonly state?: string;
  readonly cleanup?: string;
  /** Why the topic's metadata entry is invalid. */
  readonly problem?: string;
}

/** The first matching topics and consumer groups. */
export interface Queue {
  readonly topics: readonly Topic[];
  readonly hasMoreTopics: boolean;
  readonly workQueues: readonly WorkQueue[];
  /** The consumer groups with the largest lag. */
  readonly consumers: readonly Consumer[];
  readonly consumerCount: number;
}

/** A consumer group. */
export interface Consumer {
  readonly group: string;
  readonly members: number;
  readonly topics: readonly string[];
  /** Messages that the group has not consumed yet. Null if no node reports one of its partitions. */
  readonly lag: number | null;
  /** Where the group continues in the partitions with the largest lag. */
  readonly behind: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number;
  }[];
}

export interface Partition {
  readonly startOffset: number;
  readonly nextOffset: number;
  readonly bytes: number;
}

export interface TopicView {
  /** `delete`, `compact` or `compact,delete`. */
  readonly cleanup: string;
  readonly partitionCount: number;
  /** Number of the first partition in `partitions`. */
  readonly from: number;
  /** Null for a partition that no node reports. */
  readonly partitions: readonly (Partition | null)[];
  readonly workQueues: readonly WorkQueue[];
}

export interface WorkQueue {
  readonly topic: string;
  readonly queue: string;
  /** A partition of the topic has no leader that responds, so the counts are too low. */
  readonly isPartial?: boolean;
  /** It only holds jobs until the first worker arrives, and has no page. */
  readonly isPlaceholder?: boolean;
  /** Messages that have never been delivered. */
  readonly left: number;
  /** Messages that are being processed or are delayed. */
  readonly open: number;
  readonly delayed: number;
  readonly running: number;
  readonly retrying: number;
  readonly failed: number;
  readonly oldestDueAgeMs: number;
  readonly retries: number;
  readonly deadLetters: number;
}

/** The work queues and stored schedules of the topics that match a search. */
export interface JobsOverview {
  /** `isPaused` is missing if a partition does not respond. */
  readonly queues: readonly (WorkQueue & { readonly isPaused?: boolean })[];
  readonly schedules: readonly JobSchedule[];
  readonly hasMoreTopics: boolean;
}

export interface JobSchedule {
  /** Identifies the definition. A removal is conditional on this. */
  readonly seen: string;
  readonly topic: string;
  readonly name: string;
  readonly cron: string;
  readonly timeZone: string;
  readonly missed: string;
  readonly isPaused: boolean;
  readonly nextMs: number | null;
  readonly lastMs: number | null;
  readonly lastError: string | null;
  readonly value: string | null;
  readonly mayChange: boolean;
}

type UnfinishedState = "waiting" | "delayed" | "running" | "retrying";
type FinishedState = "completed" | "failed" | "canceled";
export type JobState = UnfinishedState | "dead" | FinishedState;

/** A work queue with one page of its jobs. */
export interface JobsPage {
  /** The topic has no queue of this name. */
  readonly isUnknown: boolean;
  readonly isPaused: boolean;
  readonly counts: Readonly<Record<UnfinishedState, number>>;
  /** `dead` is null if it is unknown. `completed` and `canceled` are missing unless the queue keeps finished jobs. */
  readonly endedCounts: Readonly<{ dead: number | null } & Partial<Record<FinishedState, number>>>;
  /** False while some delayed jobs may count as waiting, or the reverse. */
  readonly isExact: boolean;
  /** In the list of the newest dead jobs, the number that match the search. */
  readonly matches: number | null;
  readonly concurrency: number | null;
  readonly keyConcurrency: number | null;
  readonly rate: { readonly max: number; readonly perMs: number } | null;
  readonly deadLetterTopic: string | null;
  readonly jobs: readonly ShownJob[];
  /** Null on the last page. */
  readonly cursor: string | null;
  readonly schedules: readonly JobSchedule[];
  readonly mayChangeJobs: boolean;
  readonly mayChangeQueue: boolean;
}

/** Long texts are cut. */
export interface ShownJob extends Pick<
  Message,
  "isCut" | "key" | "value" | "headers" | "timestampMs"
> {
  /** Names the job in an action: `partition/offset`, and for a dead job also the position of its dead letter after `@`. */
  readonly position: string;
  /** Sent back with a change, so that it cannot reach another job after a restore. */
  readonly history?: string | undefined;
  readonly id: string | null;
  readonly state: JobState;
  /** How long the last attempt of a finished job took. */
  readonly durationMs?: number | undefined;
  /** In JSON. */
  readonly result?: string | null | undefined;
  readonly priority: string;
  readonly tries: number;
  readonly dueMs: number;
  readonly lastError: string | null;
  readonly stack: string | null;
  /** In JSON. */
  readonly progress: string | null;
}

/** The lag of consumer groups over time. Null where it is unknown. */
export interface LagHistory {
  /** Seconds since the epoch. */
  readonly times: readonly number[];
  readonly consumers: readonly ConsumerLag[];
}

export interface ConsumerLag {
  readonly group: string;
  readonly lags: readonly (number | null)[];
}

export interface Message {
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: readonly (readonly [string, string | null])[];
  /** The source topic of a dead letter. Null for other messages. */
  readonly origin: string | null;
  /** A text is too long to be shown in a list. */
  readonly isCut: boolean;
}

export interface Messages extends Partition {
  readonly messages: readonly Message[];
}

export interface Namespaces extends Reading {
  readonly namespaces: readonly string[];
  /** The state of the first namespaces. */
  readonly rows: readonly NamespaceRow[];
  readonly mayWatch: boolean;
}

export interface NamespaceRow {
  readonly name: string;
  readonly current?: Change | null;
  readonly draftChanges?: number;
  readonly instances?: number;
  /** Instances that report a problem. */
  readonly failing?: number;
  /** Why the namespace is unreadable. */
  readonly problem?: string;
}

/** Ids of the instances that a rule selects. */
export interface Hits {
  readonly hits: readonly string[];
}

/** A string, the size of a binary value, a masked secret, or null for an empty directory. */
export type Shown = string | { readonly bytes: number } | { readonly isMasked: true } | null;

export interface Setting {
  readonly key: string;
  readonly value: Shown;
}

/** A key that was added, removed or changed. */
export interface Difference {
  readonly key: string;
  readonly before?: Shown;
  readonly after?: Shown;
  /** Every changed line of a multi-line value. */
  readonly lines?: readonly {
    readonly kind: "removed" | "added";
    readonly line: number;
    readonly text: string;
  }[];
}

/** The effect of a rollout. See `Preview` in @dt/kv. */
export interface Preview {
  readonly audiences: readonly {
    readonly from: number;
    readonly to: number;
    readonly changes: readonly Difference[];
    readonly instances: readonly string[];
  }[];
  readonly canaryKeys: readonly string[];
  readonly unmatched: readonly Target[];
  readonly violations: readonly string[];
  /** The formats in which the release can no longer be read. */
  readonly warnings: readonly string[];
}

export interface Differences {
  readonly differences: readonly Difference[];
}

export interface Target {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly addresses?: readonly string[] | undefined;
  readonly percent?: number | undefined;
}

/** One change in the history of a namespace. */
export interface Change {
  readonly change: number;
  readonly kind: "publish" | "gray" | "rollback" | "promote";
  readonly release: number;
  readonly newest: number;
  readonly rules: readonly (Target & { readonly release: number })[];
  readonly author: string;
  readonly onBehalfOf?: string | undefined;
  readonly comment: string;
  readonly timeMs: number;
  /** See `Rollout` in @dt/kv. */
  readonly rollout?:
    | {
        readonly release: number;
        readonly state: "running" | "done" | "failed";
        readonly waves: readonly number[];
        readonly wave: number;
        readonly instances: number;
        readonly healthyMs: number;
        readonly timeoutMs: number;
        readonly maxFailures: number;
        readonly problems: readonly string[];
      }
    | undefined;
}

/** The draft of a namespace as a file. */
export interface NamespaceFile {
  readonly text: string;
  readonly seen: string;
}

/** An application instance that subscribes to a namespace. */
export interface Instance {
  readonly id: string;
  readonly addresses: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly release: number;
  /** The release with which the process is restarting. `release` is 0 meanwhile. */
  readonly starting?: number | undefined;
  readonly due: number;
  readonly problem: string | null;
}

export interface Namespace extends Reading {
  readonly namespace: string;
  /** Identifies this state. Actions are conditional on it. */
  readonly seen: string;
  readonly current: Change | null;
  readonly base: { readonly release: number } | null;
  /** The base with the draft applied. */
  readonly values: readonly Setting[];
  /** The values of the instances that no canary rule selects. */
  readonly live: readonly Setting[];
  /** How each canary release differs from `live`. */
  readonly canaries: readonly {
    readonly release: number;
    readonly changes: readonly Difference[];
  }[];
  readonly hasSecrets: boolean;
  readonly mayEdit: boolean;
  readonly mayPublish: boolean;
  /** How the draft differs from its base. */
  readonly changes: readonly Difference[];
  /** Authors of the draft. */
  readonly editors: readonly string[];
  readonly history: readonly Change[];
  readonly instances: readonly Instance[];
  /** Unreadable records, each with its key. */
  readonly damaged: readonly string[];
}

/** The response to an action on a namespace. */
export interface Acted {
  /** The warnings about its file. */
  readonly notes: readonly string[];
  /** Nothing was saved, because the edits would replace these values of the state `seen`. */
  readonly conflict: (Differences & { readonly seen: string }) | null;
}

export interface Lease {
  readonly id: string;
  readonly ttlMs: number;
  readonly remainingMs: number;
  /** The first keys that belong in this row. */
  readonly keys: readonly string[];
  /** Number of all its keys that the user may read. */
  readonly keyCount: number;
  readonly mayRevoke: boolean;
}

/** A lock or an election. */
export interface Lock {
  readonly name: string;
  /** The start of the queue. The holder has position 0. */
  readonly queue: readonly {
    readonly position: number;
    readonly lease: Lease;
    readonly value: Shown;
    readonly sinceMs: number;
  }[];
  readonly length: number;
}

export interface Leases {
  /** Number of leases that the user may see, whatever the filter. */
  readonly count: number;
  readonly locks: readonly Lock[];
  readonly instances: readonly { readonly namespace: string; readonly records: number }[];
  /** The leases of all other keys. */
  readonly leases: readonly Lease[];
  readonly hasMore: boolean;
}

/** The newest records of the audit trail that match a filter. */
export interface Audit {
  readonly actions: readonly string[];
  readonly records: readonly (Readonly<
    Record<"user" | "address" | "action" | "target" | "detail" | "outcome", string>
  > & { readonly timeMs: number; readonly fields?: AuditFields })[];
  readonly hasMore: boolean;
}

/** See `AuditFields` in @dt/cluster. */
export interface AuditFields {
  readonly name?: string;
  readonly operation?: string;
  readonly release?: number;
  readonly rules?: readonly object[];
  readonly wave?: number;
  readonly notes?: readonly string[];
}

/** See `ServiceStatus` in @dt/service. */
export interface Services {
  readonly services: readonly { readonly name: string; readonly shards: readonly Shard[] }[];
}

export interface Shard {
  readonly shard: number;
  readonly groupId: number;
  /** 0 if there is no leader. */
  readonly leaderId: number;
  readonly replicas: readonly Replica[];
}

export interface Replica {
  readonly nodeId: number;
  /** Empty for a healthy replica. */
  readonly problem: string;
  /** Null if the replica does not respond. */
  readonly report: {
    readonly state: "memory" | "sqlite";
    readonly appliedIndex: number;
    readonly appliedMigrations: number;
    readonly migrations: number;
    readonly pending: readonly string[];
    readonly divergedIndex: number;
  } | null;
}
