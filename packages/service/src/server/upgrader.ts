import { AsyncLocalStorage } from "node:async_hooks";
import { type Logger, RaftError, type RaftGroup } from "@dt/raft";
import { Rejection, UNSUPPORTED } from "../errors.ts";
import { failureOf, type Replica, UPGRADE } from "../replica/replica.ts";

/** How often a leader asks the members while it has something that is not enabled. */
const POLL_MS = 1000;
/** A migration that failed is tried again after this time, because the data may have been corrected. */
const RETRY_MS = 30_000;

/** Enables the methods and migrations of this version, with a log entry, once every member has them. Works only on the leader. */
export class Upgrader {
  readonly #replica: Replica;
  readonly #group: RaftGroup<Buffer>;
  readonly #logger: Logger;
  /** An entry that is proposed while a session call is handled would count as that call's. */
  readonly #outsideCalls = AsyncLocalStorage.snapshot();
  #attempt: Promise<void> | null = null;
  #timer: NodeJS.Timeout | undefined;
  /** Why the last attempt left something disabled. */
  #obstacle = "";
  #retryMs = 0;

  constructor(replica: Replica, group: RaftGroup<Buffer>, logger: Logger) {
    this.#replica = replica;
    this.#group = group;
    this.#logger = logger;
  }

  onLeading(term: number | null): void {
    clearInterval(this.#timer);
    if (term !== null && this.#pending().length > 0) {
      this.#timer = setInterval(() => this.#poll(), POLL_MS).unref();
      this.#poll();
    }
  }

  /** Resolves when the capability is enabled. Rejects with DT_SERVICE_UNSUPPORTED, or with a `RaftError` such as DT_RAFT_NOT_LEADER. */
  async require(capability: string): Promise<void> {
    await this.#try();
    if (!this.#replica.enabled.has(capability)) {
      throw new Rejection(UNSUPPORTED, `${capability} is not enabled yet: ${this.#obstacle}`);
    }
  }

  #pending(): string[] {
    const { capabilities, enabled } = this.#replica;
    return capabilities.filter((capability) => !enabled.has(capability));
  }

  #poll(): void {
    if (this.#pending().length === 0) {
      clearInterval(this.#timer);
      return;
    }
    const { groupId } = this.#group;
    this.#try().catch((err: unknown) =>
      this.#logger[err instanceof RaftError ? "debug" : "error"](
        { groupId, err },
        "upgrade attempt failed",
      ),
    );
  }

  #try(): Promise<void> {
    this.#attempt ??= this.#outsideCalls(() => this.#upgrade()).finally(
      () => (this.#attempt = null),
    );
    return this.#attempt;
  }

  async #upgrade(): Promise<void> {
    const group = this.#group;
    const { groupId } = group;
    await new Promise<void>((ready, fail) => group.read({ ready, fail }));
    const pending = this.#pending();
    if (pending.length === 0 || performance.now() < this.#retryMs) {
      return;
    }
    // A new group does not wait for members that are down. An older one among them stops when it starts.
    const isNew = this.#replica.enabled.size === 0;
    const members = [...(await group.memberCapabilities())];
    const lacking = (capability: string): number[] =>
      members.flatMap(([nodeId, names]) => ((names?.includes(capability) ?? isNew) ? [] : nodeId));
    const nodeIds = [...new Set(pending.flatMap(lacking))];
    // A method may depend on any migration before it, and a migration on the earlier ones.
    const blocked = pending.findIndex(
      (each) => lacking(each).length > 0 && !/^(?:read|write) /u.test(each),
    );
    const ready = pending
      .slice(0, blocked < 0 ? undefined : blocked)
      .filter((each) => lacking(each).length === 0);
    this.#obstacle = `upgrade or start node ${nodeIds.join(", node ")}`;
    if (ready.length === 0) {
      return;
    }
    const payload = Buffer.from(JSON.stringify(ready));
    const result = await new Promise<Buffer>((succeed, fail) =>
      group.propose(UPGRADE, payload, 0, payload.length, { succeed, fail }),
    );
    const failure = failureOf(result);
    if (failure === null) {
      this.#logger.info({ groupId, enabled: ready }, "service upgraded");
    } else {
      this.#obstacle = `a migration failed with ${failure.join(": ")}`;
      this.#retryMs = performance.now() + RETRY_MS;
      this.#logger.error({ groupId, code: failure[0], reason: failure[1] }, "migration failed");
    }
  }
}
