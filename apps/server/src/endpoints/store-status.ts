import type { EtcdStatus } from "@dt/kv-etcd";
import { RaftAdmin, type RaftClient, type RaftServer } from "@dt/raft";

/** What the leader has said is good for so long: everybody who wants to know shares one question. */
const FRESH_MS = 1000;
/** A leader that does not answer by then is none for this node. */
const RESPONSE_MS = 2000;

const NO_LEADER: EtcdStatus = { leaderId: 0, term: 0, index: 0 };

/** How a group stands, at nodes without a replica of it, too: these ask its leader. */
export class StoreStatus {
  readonly #raft: RaftServer;
  readonly #client: () => RaftClient;
  #asked: Promise<EtcdStatus> | null = null;
  #askedMs = 0;
  #heard: EtcdStatus = NO_LEADER;

  constructor(raft: RaftServer, client: () => RaftClient) {
    this.#raft = raft;
    this.#client = client;
  }

  /** Never rejects. Without a leader that can be reached, it has the newest term and index that were heard of. */
  async look(groupId: number): Promise<EtcdStatus> {
    return this.#own(groupId) ?? this.#ask(groupId);
  }

  /** The newest term that this node has heard of; 0 for none. */
  termOf(groupId: number): number {
    return (this.#own(groupId) ?? this.#heard).term;
  }

  #own(groupId: number): EtcdStatus | null {
    const group = this.#raft.group(groupId);
    if (group === null) {
      return null;
    }
    const { leaderId, term, appliedIndex: index } = group.status();
    return { leaderId, term, index };
  }

  #ask(groupId: number): Promise<EtcdStatus> {
    if (this.#asked === null || performance.now() - this.#askedMs > FRESH_MS) {
      this.#askedMs = performance.now();
      this.#asked = this.#askLeader(groupId);
    }
    return this.#asked;
  }

  async #askLeader(groupId: number): Promise<EtcdStatus> {
    try {
      const admin = new RaftAdmin(this.#client(), groupId);
      const {
        leaderId,
        term,
        appliedIndex: index,
      } = await admin.status({ timeoutMs: RESPONSE_MS });
      this.#heard = { leaderId, term, index };
    } catch {
      this.#heard = { ...this.#heard, leaderId: 0 };
    }
    return this.#heard;
  }
}
