// The safety properties of Raft, checked against what the members have stored instead of what they say.
import { MessageKind, type Configuration, type GroupStatus, type Message } from "@dt/raft";
import { startsHistory } from "@dt/raft/internal";
import type { World } from "../runtime/world.ts";
import { LogTerms } from "./log-terms.ts";
import type { StoredLog } from "./stored-log.ts";

/** The progress of a group between two recoveries. An abandoned majority can continue an earlier history. */
interface History {
  readonly firstTerm: number;
  committed: LogTerms;
  appliedIndex: number;
}

/** The last status of a replica's current run, and its log. */
interface Member {
  readonly stored: StoredLog;
  status: GroupStatus | null;
}

function isSameHistory(a: number, b: number): boolean {
  return !startsHistory(a, b) && !startsHistory(b, a);
}

/** Whether these nodes are a majority of the voters, in both halves of a joint configuration. */
function isQuorum({ voters, nextVoters }: Configuration, has: (id: number) => boolean): boolean {
  return [voters, nextVoters].every(
    (ids) => ids.length === 0 || 2 * ids.filter(has).length > ids.length,
  );
}

/** One incarnation of a group, on all nodes. */
export class RaftSafety {
  /** By witness, the term of the leader that its committed record follows, or 0. */
  readonly witnessTerms: Map<number, number> = new Map();
  readonly #world: World;
  readonly #groupId: number;
  readonly #members = new Map<number, Member>();
  readonly #histories: History[] = [];
  /** By term. */
  readonly #leaders = new Map<number, number>();
  /** By `term/voter`, the candidate. */
  readonly #votes = new Map<string, number>();
  /** By `term/candidate`. */
  readonly #requests = new Map<string, { lastIndex: number; lastTerm: number }>();
  /** By `term/sender/receiver`, the number of the last message. */
  readonly #lastMessages = new Map<string, number>();
  #messages = 0;

  constructor(world: World, groupId: number) {
    this.#world = world;
    this.#groupId = groupId;
  }

  onOpened(nodeId: number, stored: StoredLog): void {
    this.#members.set(nodeId, { stored, status: null });
  }

  hasLeader(term: number): boolean {
    return this.#leaders.has(term);
  }

  /** A message must not promise more than its sender has stored. */
  onSend(message: Message): void {
    const { from, to, term } = message;
    const member = this.#members.get(from);
    if (member === undefined) {
      return;
    }
    const { stored } = member;
    const { entries } = stored;
    this.#lastMessages.set(`${term}/${from}/${to}`, ++this.#messages);
    if (message.kind === MessageKind.appendReply && message.accepted) {
      this.#require(
        message.index <= entries.lastIndex && term <= stored.term,
        () =>
          `node ${from} acknowledges entry ${message.index} in term ${term}, but has stored ${entries.toString()} in term ${stored.term}`,
      );
    } else if (message.kind === MessageKind.vote) {
      this.#requests.set(`${term}/${from}`, message);
    } else if (message.kind === MessageKind.voteReply && message.granted) {
      this.#onVote(from, stored, term, to);
      const { lastIndex = Infinity, lastTerm = Infinity } =
        this.#requests.get(`${term}/${to}`) ?? {};
      this.#require(
        entries.lastTerm >= term ||
          (lastTerm - entries.lastTerm || lastIndex - entries.lastIndex) >= 0,
        () => `node ${from} votes for node ${to}, which lacks its ${entries.toString()}`,
      );
    }
  }

  /** Call it before each message of a replica, and after it has applied entries. */
  onStatus(status: GroupStatus): void {
    const { nodeId, term, role, commitIndex, durableIndex, appliedIndex } = status;
    const member = this.#members.get(nodeId);
    if (member === undefined) {
      return;
    }
    const before = member.status;
    member.status = status;
    const history = this.#historyOf(term);
    const { entries } = member.stored;
    if (role === "leader" && this.#leaders.get(term) !== nodeId) {
      this.#onElected(status, member.stored, history);
    }
    if (
      role === "leader" &&
      commitIndex > (before?.commitIndex ?? Infinity) &&
      before?.role === role &&
      before.term === term
    ) {
      this.#onCommit(status, before.configuration, history);
    }
    const index = Math.min(commitIndex, durableIndex);
    const ownTerm = entries.termAt(index) ?? term;
    if (isSameHistory(ownTerm, term) && index > 0) {
      const committedTerm = history.committed.termAt(index) ?? ownTerm;
      this.#require(
        entries.termAt(index) === undefined || committedTerm === ownTerm,
        () =>
          `node ${nodeId} commits entry ${index} of term ${ownTerm} instead of term ${committedTerm}`,
      );
      history.appliedIndex = Math.max(
        history.appliedIndex,
        Math.min(appliedIndex, history.committed.lastIndex),
      );
    }
  }

  /** Returns the check for the moment at which a linearizable read is served. */
  onRead(start: GroupStatus): (end: GroupStatus) => void {
    const { appliedIndex } = this.#historyOf(start.term);
    const messages = this.#messages;
    return ({ nodeId, term, role, configuration, appliedIndex: seen }) => {
      this.#require(
        seen >= appliedIndex || !isSameHistory(start.term, term),
        () =>
          `node ${nodeId} serves a read at entry ${seen}, but entry ${appliedIndex} was applied before it began`,
      );
      const hasConfirmed = (id: number): boolean => {
        const number = this.#lastMessages.get(`${term}/${id}/${nodeId}`) ?? 0;
        return id === nodeId || number > messages || configuration.witnesses?.includes(id) === true;
      };
      this.#require(
        role !== "leader" ||
          term !== start.term ||
          [start.configuration, configuration].some((each) => isQuorum(each, hasConfirmed)),
        () => `node ${nodeId} serves a read before a quorum has confirmed that it leads`,
      );
    };
  }

  #onVote(voter: number, stored: StoredLog, term: number, candidate: number): void {
    const earlier = this.#votes.get(`${term}/${voter}`) ?? candidate;
    this.#votes.set(`${term}/${voter}`, candidate);
    this.#require(earlier === candidate, () => `node ${voter} votes twice in term ${term}`);
    this.#require(
      stored.term > term || (stored.term === term && stored.vote === candidate),
      () => `node ${voter} has not stored its vote in term ${term}`,
    );
  }

  #onElected(
    { nodeId, term, configuration }: GroupStatus,
    stored: StoredLog,
    { committed }: History,
  ): void {
    this.#require(!this.#leaders.has(term), () => `term ${term} has two leaders`);
    this.#leaders.set(term, nodeId);
    this.#onVote(nodeId, stored, term, nodeId);
    this.#require(
      isQuorum(
        configuration,
        (id) =>
          this.#votes.get(`${term}/${id}`) === nodeId ||
          configuration.witnesses?.includes(id) === true,
      ),
      () => `node ${nodeId} leads term ${term} without the votes of a quorum`,
    );
    this.#require(
      committed.lastTerm > term || stored.entries.contains(committed),
      () => `node ${nodeId} leads term ${term} without the committed ${committed.toString()}`,
    );
  }

  /** A leader commits only an entry of its own term that a quorum has stored. One turn can also change the configuration. */
  #onCommit(
    { nodeId, term, commitIndex, configuration }: GroupStatus,
    earlier: Configuration,
    history: History,
  ): void {
    const logOf = (id: number): LogTerms | undefined => this.#members.get(id)?.stored.entries;
    const has = (id: number): boolean => {
      const log = logOf(id);
      return (
        log !== undefined &&
        log.lastIndex >= commitIndex &&
        (log.termAt(commitIndex) ?? term) === term
      );
    };
    const hasQuorum = (each: Configuration): boolean =>
      isQuorum(each, (id) =>
        each.witnesses?.includes(id) === true
          ? has(nodeId) && (this.witnessTerms.get(id) ?? term) === term
          : has(id),
      );
    this.#require(
      hasQuorum(configuration) || hasQuorum(earlier),
      () =>
        `node ${nodeId} commits entry ${commitIndex} in term ${term} before a quorum has stored it`,
    );
    const log = logOf(
      [...this.#members.keys()].find((id) => logOf(id)?.termAt(commitIndex) === term) ?? 0,
    );
    if (log !== undefined && commitIndex > history.committed.lastIndex) {
      history.committed = log.upTo(commitIndex);
    }
  }

  #historyOf(term: number): History {
    let history = this.#histories.find(({ firstTerm }) => isSameHistory(firstTerm, term));
    if (history === undefined) {
      history = { firstTerm: term, committed: new LogTerms(), appliedIndex: 0 };
      this.#histories.push(history);
    }
    return history;
  }

  #require(holds: boolean, describe: () => string): void {
    if (!holds) {
      this.#world.fail("raft", `in group ${this.#groupId}, ${describe()}`);
    }
  }
}
