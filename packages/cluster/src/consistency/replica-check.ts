import { digestNext, KvStateMachine, type PartDigest } from "@dt/kv";
import type { Member, RaftGroup, RaftServer, Logger } from "@dt/raft";
import { createClient, type ServiceClient } from "@dt/rpc";
import { REPLICA_COMMANDS } from "../commands.ts";
import { ReplicasDefinition } from "../gen/replicas.ts";
import type { NodeClient } from "../node/node-client.ts";

/** Of a tree that is looked at in one go: well under a millisecond, here and at the others. */
const PART_BYTES = 64 << 10;
/** Between two parts. A million keys of 256 bytes take ten minutes, and a hundredth of a processor. */
const PAUSE_MS = 100;
const RESPONSE_MS = 5000;
/** A busy tree may have forgotten a revision before it is asked about. */
const MAX_RETRIES = 3;

/** A replica that does not hold what the leader's does. */
export interface ReplicaDifference {
  readonly groupId: number;
  readonly nodeId: number;
  /** The leader, with whose state it was compared. */
  readonly leaderId: number;
  /** Of the tree, when they differed. */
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

  /** In the groups that this node leads, as of the last comparison. */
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
      this.#timer = setTimeout(() => void this.#look(), this.#everyMs).unref();
    }
  }

  /** Never rejects. */
  async #look(): Promise<void> {
    try {
      for (const group of this.#raft.groups()) {
        if (group.stateMachine instanceof KvStateMachine && this.#leads(group)) {
          await this.#compare(group, group.stateMachine);
        }
      }
    } catch (error) {
      this.#logger.warn({ reason: String(error) }, "replicas could not be compared");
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
    // Of who could not be asked to the end, the last word counts.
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
      this.#logger.error(difference, "a replica differs from its leader's");
    }
    for (const { nodeId } of before.filter((each) => each.groupId === groupId)) {
      if (replicas.has(nodeId)) {
        this.#logger.info({ groupId, nodeId }, "a replica is equal to its leader's again");
      }
    }
  }

  /** Null for a node that does not respond. */
  async #connect({ host, port }: Member): Promise<Replicas | null> {
    try {
      const signal = AbortSignal.timeout(RESPONSE_MS);
      const channel = await this.#client.raft.connectTo({ host, port }, signal);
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
    let repeats = 0;
    while (replicas.size > 0 && this.#leads(group) && !this.#isClosed) {
      const tree = isDirectory ? stateMachine.directory : stateMachine.tree;
      const part = digestNext(tree, after, PART_BYTES);
      const verdicts = await Promise.all(
        [...replicas].map(async ([nodeId, replica]) => ({
          nodeId,
          verdict: await judge(replica, groupId, isDirectory, part),
        })),
      );
      const isForgotten = verdicts.some(({ verdict }) => verdict === "forgotten");
      const isRepeated = isForgotten && ++repeats <= MAX_RETRIES;
      for (const { nodeId, verdict } of verdicts) {
        if (verdict === "different") {
          const { revision } = part;
          const [from, to] = [part.after, part.to].map(keyText) as [string, string];
          const leaderId = this.#raft.nodeId;
          found.push({ groupId, nodeId, leaderId, revision, after: from, to });
        }
        if (verdict !== "equal" && !(isRepeated && verdict === "forgotten")) {
          replicas.delete(nodeId);
        }
      }
      if (!isRepeated) {
        repeats = 0;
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

async function judge(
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
    // The node is down, hangs, or runs an earlier version.
    return "silent";
  }
}

function keyText(key: string): string {
  return Buffer.from(key, "latin1").toString("utf8");
}

/** For people. */
export function describeDifference(difference: ReplicaDifference): string {
  const { groupId, nodeId, leaderId, revision, after, to } = difference;
  const from = after === "" ? "from the first key" : `behind ${JSON.stringify(after)}`;
  const until = to === "" ? "the last one" : JSON.stringify(to);
  const where = `${from} up to ${until}, at revision ${revision}`;
  return `node ${nodeId} does not hold what node ${leaderId} does, which leads group ${groupId}: ${where}`;
}
