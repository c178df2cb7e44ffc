import { KvStateMachine } from "@dt/kv";
import { digestNext, type PartDigest } from "@dt/kv/internal";
import type { Member, RaftGroup, RaftServer, Logger } from "@dt/raft";
import { createClient, type ServiceClient } from "@dt/rpc";
import { REPLICA_COMMANDS } from "../commands.ts";
import type { NodeClient } from "../config-group/node-client.ts";
import { ReplicasDefinition } from "../gen/replicas.ts";
import { connectToNode } from "../status/node-reports.ts";

/** The bytes of a tree that are hashed in one step. This takes well under a millisecond on each replica. */
const PART_BYTES = 64 << 10;
/** The pause between two parts. A million keys of 256 bytes take ten minutes and 1% of a CPU. */
const PAUSE_MS = 100;
const RESPONSE_MS = 5000;
/** A busy tree may discard a revision before the digest request arrives. */
const MAX_RETRIES = 3;

/** A replica whose state differs from the leader's. */
export interface ReplicaDifference {
  readonly groupId: number;
  readonly nodeId: number;
  /** The leader that the replica was compared with. */
  readonly leaderId: number;
  /** The revision of the tree at which they differed. */
  readonly revision: number;
  /** The first key that may differ is after this one and not after `to`. Empty values mean the start and the end. */
  readonly after: string;
  readonly to: string;
}

type Replicas = ServiceClient<typeof ReplicasDefinition>;

/**
 * Compares each tree that this node leads with its other replicas. It compares one part at a time, each at a fixed
 * revision, so writes continue. Replicas that applied the same entries must be equal; a difference means a memory fault
 * or a bug.
 */
export class ReplicaCheck {
  readonly #raft: Pick<RaftServer, "group" | "groups" | "nodeId">;
  readonly #client: Pick<NodeClient, "raft">;
  readonly #logger: Logger;
  readonly #everyMs: number;
  #timer: NodeJS.Timeout | null = null;
  #isClosed = false;
  #differences: readonly ReplicaDifference[] = [];

  /** `everyMs` is the time between two full comparisons; 0 disables them. */
  constructor(
    raft: Pick<RaftServer, "group" | "groups" | "nodeId">,
    client: Pick<NodeClient, "raft">,
    logger: Logger,
    everyMs: number,
  ) {
    this.#raft = raft;
    this.#client = client;
    this.#logger = logger;
    this.#everyMs = everyMs;
    this.#schedule();
  }

  /** The differences that the last comparison found in the groups that this node leads. */
  get differences(): readonly ReplicaDifference[] {
    return this.#differences.filter(({ groupId }) => {
      const group = this.#raft.group(groupId);
      return group !== null && this.#leads(group);
    });
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer ?? undefined);
  }

  #schedule(): void {
    if (this.#everyMs > 0 && !this.#isClosed) {
      this.#timer = setTimeout(() => void this.#check(), this.#everyMs).unref();
    }
  }

  /** Never rejects. */
  async #check(): Promise<void> {
    try {
      for (const group of this.#raft.groups()) {
        if (group.stateMachine instanceof KvStateMachine && this.#leads(group)) {
          await this.#compare(group, group.stateMachine);
        }
      }
    } catch (error) {
      this.#logger.warn({ reason: String(error) }, "replica comparison failed");
    }
    this.#schedule();
  }

  #leads(group: RaftGroup<never>): boolean {
    return group.stopped === null && group.status().role === "leader";
  }

  async #compare(group: RaftGroup<never>, stateMachine: KvStateMachine): Promise<void> {
    const { members, witnesses = [] } = group.configuration;
    const others = members.filter(
      ({ nodeId }) => nodeId !== this.#raft.nodeId && !witnesses.includes(nodeId),
    );
    const replicas = new Map<number, Replicas>();
    for (const member of others) {
      const replica = await this.#connect(member);
      if (replica !== null) {
        replicas.set(member.nodeId, replica);
      }
    }
    const found: ReplicaDifference[] = [];
    for (const isDirectory of [false, true]) {
      found.push(...(await this.#walk(group, stateMachine, isDirectory, replicas)));
    }
    // A replica that could not be compared completely keeps its previous result.
    const { groupId } = group;
    const isSettled = ({ nodeId }: ReplicaDifference): boolean =>
      replicas.has(nodeId) ||
      found.some((each) => each.nodeId === nodeId) ||
      !members.some((member) => member.nodeId === nodeId);
    const before = this.#differences;
    this.#differences = [
      ...before.filter((each) => each.groupId !== groupId || !isSettled(each)),
      ...found,
    ];
    for (const difference of found) {
      this.#logger.error(difference, "replica differs from the leader");
    }
    for (const { nodeId } of before.filter((each) => each.groupId === groupId)) {
      if (replicas.has(nodeId)) {
        this.#logger.info({ groupId, nodeId }, "replica matches the leader again");
      }
    }
  }

  /** Null for a node that does not respond. */
  async #connect(member: Member): Promise<Replicas | null> {
    try {
      const channel = await connectToNode(this.#client.raft, member, RESPONSE_MS);
      const options = { groupId: 0, commands: REPLICA_COMMANDS, timeoutMs: RESPONSE_MS };
      return createClient(ReplicasDefinition, channel, options);
    } catch {
      return null;
    }
  }

  /** Removes from `replicas` those that differ or stop responding. */
  async #walk(
    group: RaftGroup<never>,
    stateMachine: KvStateMachine,
    isDirectory: boolean,
    replicas: Map<number, Replicas>,
  ): Promise<ReplicaDifference[]> {
    const { groupId } = group;
    const found: ReplicaDifference[] = [];
    let after = "";
    let retries = 0;
    while (replicas.size > 0 && this.#leads(group) && !this.#isClosed) {
      const tree = isDirectory ? stateMachine.directory : stateMachine.tree;
      const part = digestNext(tree, after, PART_BYTES);
      const results = await Promise.all(
        [...replicas].map(async ([nodeId, replica]) => ({
          nodeId,
          result: await compareDigest(replica, groupId, isDirectory, part),
        })),
      );
      const isForgotten = results.some(({ result }) => result === "forgotten");
      const isRetried = isForgotten && ++retries <= MAX_RETRIES;
      for (const { nodeId, result } of results) {
        if (result === "different") {
          const { revision } = part;
          const [from, to] = [part.after, part.to].map(keyText) as [string, string];
          const leaderId = this.#raft.nodeId;
          found.push({ groupId, nodeId, leaderId, revision, after: from, to });
        }
        if (result !== "equal" && !(isRetried && result === "forgotten")) {
          replicas.delete(nodeId);
        }
      }
      if (!isRetried) {
        retries = 0;
        after = part.to;
        if (after === "") {
          return found;
        }
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS).unref());
    }
    if (!this.#leads(group)) {
      replicas.clear();
    }
    return found;
  }
}

async function compareDigest(
  replica: Replicas,
  groupId: number,
  isDirectory: boolean,
  { revision, after, to, count, digest }: PartDigest,
): Promise<"equal" | "different" | "forgotten" | "silent"> {
  const keys = { after: Buffer.from(after, "latin1"), to: Buffer.from(to, "latin1") };
  try {
    const response = await replica.digest({ groupId, isDirectory, revision, count, ...keys });
    if (response.digest === "") {
      return response.isBehind ? "different" : "forgotten";
    }
    return response.digest === digest ? "equal" : "different";
  } catch {
    // The node is down or hangs.
    return "silent";
  }
}

function keyText(key: string): string {
  return Buffer.from(key, "latin1").toString("utf8");
}

/** Formats a difference for operators. */
export function describeDifference(difference: ReplicaDifference): string {
  const { groupId, nodeId, leaderId, revision, after, to } = difference;
  const from = after === "" ? "from the first key" : `after ${JSON.stringify(after)}`;
  const until = to === "" ? "the last key" : JSON.stringify(to);
  const where = `${from} up to ${until}, at revision ${revision}`;
  return `node ${nodeId} differs from node ${leaderId}, the leader of group ${groupId}: ${where}`;
}
