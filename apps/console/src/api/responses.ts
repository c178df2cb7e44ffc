// What the server answers to these pages. Both sides go by it.

export interface NodeRow {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  /** In the group of the cluster itself. */
  readonly role: "voter" | "observer";
  /** Why it does not answer; empty when it does. */
  readonly reason: string;
  /** It gives away the lead of its groups. */
  readonly isDrained: boolean;
  readonly groups: number;
  readonly leads: number;
  /** What it says of itself; null when it says nothing. */
  readonly own: NodeFacts | null;
}

/** A node with what it means to do something to it. */
export interface ManagedNode extends NodeRow {
  /** When it stops for a while. */
  readonly absence: Risk;
  /** When it leaves, and no other node takes its place. */
  readonly departure: Risk;
}

/** Groups that a step leaves worse off: some stand still after it, others do when one more node fails. */
export interface Risk {
  readonly stopped: SomeGroups;
  readonly fragile: SomeGroups;
}

export interface NodeFacts {
  readonly version: string;
  /** Of the file system with its data; 0 when that does not say. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
  /** What somebody has to see to. */
  readonly alarms: readonly string[];
}

export interface GroupRow {
  readonly groupId: number;
  readonly kind: string;
  readonly voters: readonly number[];
  readonly replicas: number;
  /** The group is under-replicated while `replicas` is lower. */
  readonly wantedReplicas: number;
  /** 0 for none that is known. */
  readonly leaderId: number;
  /** How many of its voters may still fail; below 0 it stands still. */
  readonly spare: number;
  readonly outlook: {
    /** Entries that the last of its nodes does not have on its disk. */
    readonly lag: number;
    /** What is wrong, and what helps; empty when it needs nobody. */
    readonly advice: string;
  };
  readonly problems: readonly { readonly nodeId: number; readonly reason: string }[];
}

export interface Cluster {
  readonly clusterId: string;
  /** The node that answers. */
  readonly nodeId: number;
  readonly nodes: readonly ManagedNode[];
  /** The first of those that were asked for, with the least to spare before the others. */
  readonly groups: readonly GroupRow[];
  /** How many of them there are. */
  readonly groupCount: number;
}

export interface Overview {
  readonly clusterId: string;
  /** The node that answers. */
  readonly nodeId: number;
  readonly nodes: readonly NodeRow[];
  readonly groupCount: number;
  /** Those that cannot write. */
  readonly stopped: SomeGroups;
  /** Those that cannot when one more node fails. */
  readonly fragile: SomeGroups;
  /** Those that have fewer replicas than they want. */
  readonly underReplicated: SomeGroups;
  /** Entries that the last copy of any group lacks. */
  readonly lag: number;
  /** Those that somebody has to see to, the worst first. */
  readonly needy: readonly GroupRow[];
}

export interface SomeGroups {
  readonly count: number;
  /** The ids of a few. */
  readonly first: readonly number[];
}

/** A step of a balance: a group gets these members, and this leader unless it is 0. */
export interface Move {
  readonly groupId: number;
  readonly members: readonly number[];
  readonly leaderId: number;
}

export interface Moves {
  readonly moves: readonly Move[];
}

/** What there is to know of a key besides its value. */
export interface KeyFacts {
  /** Null for a key that belongs to none. */
  readonly lease: { readonly remainingMs: number; readonly ttlMs: number } | null;
  readonly watchers: readonly Watcher[];
}

/** Somebody who hears of each change of a key. */
export interface Watcher {
  /** Empty where nobody has to say who he is. */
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
  /** Requests with messages; one may bring many. */
  readonly produced: KindLoad | null;
  /** A second. */
  readonly messages: number;
}

export interface Load {
  readonly slotSeconds: number;
  /** Seconds since the epoch, by the clock of the node: when the slot began that is not over yet. */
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
  /** What makes no sense in its entry. */
  readonly problem?: string;
}

/** The first of those that were asked for. */
export interface Queue {
  readonly topics: readonly Topic[];
  readonly hasMoreTopics: boolean;
  /** Those that are furthest behind. */
  readonly consumers: readonly Consumer[];
  readonly consumerCount: number;
}

/** A consumer group. */
export interface Consumer {
  readonly group: string;
  readonly members: number;
  readonly topics: readonly string[];
  /** Messages that it has still to read. */
  readonly lag: number;
}

export interface Partition {
  readonly startOffset: number;
  readonly nextOffset: number;
  readonly bytes: number;
}

export interface TopicView {
  readonly partitionCount: number;
  /** The number of the first one that is here. */
  readonly from: number;
  /** Null for one of which no node knows anything. */
  readonly partitions: readonly (Partition | null)[];
  readonly workQueues: readonly WorkQueue[];
}

export interface WorkQueue {
  readonly queue: string;
  /** Messages that it has never given out. */
  readonly left: number;
  /** Messages that workers have, or that wait for their time. */
  readonly open: number;
}

/** How many messages consumer groups had still to read, at each time; null while nothing was known. */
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
  /** The topic that a dead letter came from; null for any other message. */
  readonly origin: string | null;
}

export interface Messages extends Partition {
  readonly messages: readonly Message[];
}

export interface Namespaces {
  readonly namespaces: readonly string[];
}

/** Instances that a rule selects, by their ids. */
export interface Hits {
  readonly hits: readonly string[];
}

/** Text, or how many bytes it is; null for an empty directory. */
export type Shown = string | { readonly bytes: number } | null;

/** A key that is not in both states, or not with the same value. */
export interface Difference {
  readonly key: string;
  readonly before?: Shown;
  readonly after?: Shown;
}

export interface Differences {
  readonly differences: readonly Difference[];
}

export interface Target {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly addresses?: readonly string[] | undefined;
  readonly percent?: number | undefined;
}

/** A step in the history of a namespace. */
export interface Change {
  readonly change: number;
  readonly kind: "publish" | "gray" | "rollback" | "promote";
  readonly release: number;
  readonly newest: number;
  readonly rules: readonly (Target & { readonly release: number })[];
  readonly author: string;
  readonly comment: string;
  readonly timeMs: number;
}

/** A program that follows a namespace. */
export interface Instance {
  readonly id: string;
  readonly addresses: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly release: number;
  readonly due: number;
  readonly problem: string | null;
}

export interface Namespace {
  readonly namespace: string;
  /** Names this state: what is done goes by it. */
  readonly seen: string;
  readonly current: Change | null;
  readonly base: { readonly release: number } | null;
  readonly values: readonly { readonly key: string; readonly value: Shown }[];
  /** What a publish would change. */
  readonly changes: readonly Difference[];
  /** Who has edited the draft. */
  readonly editors: readonly string[];
  readonly history: readonly Change[];
  readonly instances: readonly Instance[];
  /** Records that cannot be read, each with its key. */
  readonly damaged: readonly string[];
}

export interface Lease {
  readonly id: string;
  readonly ttlMs: number;
  readonly remainingMs: number;
  readonly keys: readonly string[];
}

export interface Leases {
  readonly count: number;
  /** Those that end first. */
  readonly leases: readonly Lease[];
}
