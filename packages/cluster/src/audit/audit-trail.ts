// What the audit trail records:
// - The user is the login that the server has verified, on every port. `--author` has no effect on it.
// - A record is replicated before its change. Its outcome is `ok`, `rejected`, or `unknown` if the leader failed meanwhile.
// - The record of an automatic rollback or promotion is removed if another driver has taken that step first.
// - Records contain no values of keys. They are part of a backup, and remain when their namespace is deleted.
// - The cluster keeps the newest 100,000 records for `audit.retentionDays`. The leader also logs each one, with the
//   component `audit`.
// - Drafts and keys outside `config/` are not recorded. Reads are not recorded either: `reveal` covers the console and
//   the secrets that `dt config` prints, but any client with read permission can read a secret. Within ten minutes, a user
//   gets up to 100 such records, and one that counts the rest.
// - Trims, drains, transfers, backups and changes to jobs, queues and schedules are recorded afterwards; see audited-commands.ts.
// - The expiry of a leased key and an administrator's direct changes to the trail leave no record.
import { AsyncLocalStorage } from "node:async_hooks";
import { ByteWriter } from "@dt/codec";
import type { KvResult, KvStateMachine, TxnOperation } from "@dt/kv";
import {
  encodeTxns,
  type ObservedWrite,
  observeWrites,
  type OnOutcome,
  DIRECTORY_KINDS,
  EntryKind,
  valueAt,
  valuesIn,
} from "@dt/kv/internal";
import { type Logger, type Proposal, RaftError, type RaftGroup } from "@dt/raft";
import type { AuthIdentity, IncomingRequest, PeerInfo } from "@dt/rpc";
import { nameOf } from "../config-group/caller.ts";
import type { LeaderTasks } from "../config-group/leader-tasks.ts";
import { onBehalfOf } from "../config-group/node-client.ts";
import { metadataEvents, releaseEvents, RELEASES_PREFIX } from "./audit-events.ts";
import { AUDIT, type AuditEvent, auditKey, type AuditRecord, type Report } from "./audit-record.ts";
import { omissionOf } from "./report-filters.ts";

const MAX_RECORDS = 100_000;
/** One transaction stores the records of a request. */
const MAX_EVENTS = 100;
const MAX_TEXT_LENGTH = 500;
/** For one user within `TRIM_MS`. */
const MAX_NOTES = 100;
const TRIM_RECORDS = 1000;
const TRIM_MS = 600_000;
const IGNORE: OnOutcome = () => {};

type Caller = Pick<AuditRecord, "user" | "address">;

/** Only a node may name another caller. */
export function callerOf(peer: PeerInfo, isMember: AuditParts["isMember"]): Caller {
  return (
    (isMember(peer.identity) ? onBehalfOf(peer) : null) ?? {
      user: nameOf(peer.identity),
      address: peer.address,
    }
  );
}

export interface AuditParts {
  readonly group: RaftGroup<KvResult>;
  readonly stateMachine: KvStateMachine;
  readonly leaderTasks: LeaderTasks;
  readonly retentionMs: number;
  /** Whether an identity is a node's, which may act for the clients of its other ports. */
  readonly isMember: (identity: AuthIdentity) => boolean;
  readonly logger: Logger;
}

/**
 * Writes the audit trail while this node leads the config group. A record precedes its change in the same log, so no change is
 * committed without it. A second entry adds the outcome.
 */
export class AuditTrail {
  readonly #parts: AuditParts;
  /** An entry that is proposed while a session call is handled would count as that call's. */
  readonly #outsideCalls = AsyncLocalStorage.snapshot();
  /** The number of each user's notes in this period. */
  readonly #noted = new Map<string, number>();
  /** By user, the notes beyond the limit. */
  readonly #unnoted = new Map<string, { readonly first: Report; count: number }>();
  #sequence = 0;

  /** Must be called before the commands of the trees are added. */
  constructor(parts: AuditParts) {
    this.#parts = parts;
    parts.leaderTasks.add(async (term) => {
      do {
        this.#noted.clear();
        this.#unnoted.forEach(({ first, count }) =>
          this.add(omissionOf(first, count), this.#logFailure),
        );
        this.#unnoted.clear();
        this.trim();
      } while (await term.sleep(Math.min(TRIM_MS, parts.retentionMs)));
    });
    const observer = (prefix: string, eventsOf: typeof releaseEvents) => ({
      prefix,
      begin: ({ connection }: IncomingRequest, writes: readonly ObservedWrite[]) => {
        const events = eventsOf(writes);
        return events.length === 0 ? null : this.begin(connection.peer, events);
      },
    });
    observeWrites(parts.stateMachine.tree, observer(RELEASES_PREFIX, releaseEvents));
    const heldAt = (key: string): Buffer | undefined =>
      valueAt(parts.stateMachine.directory, key)?.copyValue();
    observeWrites(
      parts.stateMachine.directory,
      observer("", (writes) => metadataEvents(writes, heldAt)),
    );
  }

  /** Stores the records of a change that is proposed next. Returns an error if the change must not be proposed without them. */
  begin(peer: PeerInfo, events: readonly AuditEvent[]): OnOutcome | RaftError {
    const { group, logger, isMember } = this.#parts;
    if (group.status().role !== "leader") {
      return IGNORE;
    }
    const records = this.#recordsOf(callerOf(peer, isMember), events);
    let rejection: RaftError | undefined;
    this.#store(records, "unknown", { succeed() {}, fail: (error) => (rejection = error) });
    // The other errors also fail the change, or mean that the group's feature level has no cluster metadata.
    if (rejection?.code === "DT_RAFT_PROPOSALS_FULL") {
      return rejection;
    }
    return (isApplied) => {
      if (isApplied === false && events.every(({ fields }) => fields?.isAutomatic === true)) {
        this.#propose(
          Array.from(records.keys(), (key) => ({ op: "delete", key })),
          this.#logFailure,
        );
        return;
      }
      const known = isApplied === true ? "ok" : "rejected";
      const outcome = isApplied === null ? "unknown" : known;
      records.forEach((record) => logger.info({ ...record, outcome }, "audit record"));
      if (isApplied !== null) {
        this.#store(records, outcome, this.#logFailure);
      }
    };
  }

  /** Records a change that has started. */
  follow(peer: PeerInfo, event: AuditEvent): (work: Promise<unknown>) => void {
    const onOutcome = this.begin(peer, [event]);
    const report = onOutcome instanceof Error ? IGNORE : onOutcome;
    return (work) =>
      void work.then(
        () => report(true),
        (error: unknown) =>
          report(error instanceof RaftError && !error.mayHaveExecuted ? false : null),
      );
  }

  /**
   * Stores the record of an action that changes nothing. Every reader may ask for this, so a user gets a limited number
   * of them in a period. Otherwise a reader could push all other records out of the trail.
   */
  note(
    peer: PeerInfo,
    event: AuditEvent,
    proposal: Pick<Proposal<void>, "fail"> & { succeed(): void },
  ): void {
    const caller = callerOf(peer, this.#parts.isMember);
    const { user } = caller;
    const report = { ...caller, ...event, outcome: "ok" } as const;
    const noted = this.#noted.get(user) ?? 0;
    if (noted >= MAX_NOTES) {
      this.#unnoted.getOrInsert(user, { first: report, count: 0 }).count++;
      proposal.succeed();
      return;
    }
    this.#noted.set(user, noted + 1);
    this.add(report, proposal);
  }

  /** Stores a record whose outcome is known. */
  add(
    { user, address, outcome, ...event }: Report,
    proposal: Pick<Proposal<void>, "fail"> & { succeed(): void },
  ): void {
    const records = this.#recordsOf({ user, address }, [event]);
    this.#store(records, outcome, {
      succeed: () => {
        records.forEach((record) =>
          this.#parts.logger.info({ ...record, outcome }, "audit record"),
        );
        proposal.succeed();
      },
      fail: (error) => proposal.fail(error),
    });
  }

  /** Deletes the records that are too old or too many. */
  trim(): void {
    const { group, stateMachine, retentionMs } = this.#parts;
    if (group.status().role !== "leader") {
      return;
    }
    const keys = Array.from(valuesIn(stateMachine.directory, AUDIT), ({ key }) => key);
    const [, to = ""] = [
      auditKey(group.timeMs() - retentionMs),
      keys.at(-MAX_RECORDS) ?? "",
    ].toSorted();
    if (keys[0] !== undefined && keys[0] < to) {
      this.#propose([{ op: "delete", from: keys[0], to }], this.#logFailure);
    }
  }

  readonly #logFailure: Pick<Proposal<void>, "fail"> & { succeed(): void } = {
    succeed() {},
    fail: (err) => this.#parts.logger.debug({ err }, "cannot update the audit trail"),
  };

  #recordsOf(
    caller: Caller,
    events: readonly AuditEvent[],
  ): Map<string, Omit<AuditRecord, "outcome">> {
    const { group } = this.#parts;
    const [extra, ...rest] = events.slice(MAX_EVENTS);
    const kept: AuditEvent[] = [
      ...events.slice(0, MAX_EVENTS),
      ...(extra === undefined
        ? []
        : [
            {
              action: extra.action,
              target: extra.target,
              detail: `and ${rest.length} more targets`,
            },
          ]),
    ];
    const timeMs = group.timeMs();
    const prefix = `${auditKey(timeMs)}-${group.status().term}`;
    return new Map(
      kept.map(({ action, target, detail, fields }) => {
        if (++this.#sequence % TRIM_RECORDS === 0) {
          setImmediate(() => this.trim());
        }
        const texts = {
          target: target.slice(0, MAX_TEXT_LENGTH),
          detail: detail.slice(0, MAX_TEXT_LENGTH),
          ...(fields !== undefined && detail.length <= MAX_TEXT_LENGTH && { fields }),
        };
        return [
          `${prefix}-${String(this.#sequence).padStart(9, "0")}`,
          { timeMs, ...caller, action, ...texts },
        ];
      }),
    );
  }

  #store(
    records: ReadonlyMap<string, object>,
    outcome: AuditRecord["outcome"],
    proposal: Proposal<KvResult>,
  ): void {
    this.#propose(
      Array.from(records, ([key, record]) => ({
        op: "put",
        key,
        value: JSON.stringify({ ...record, outcome }),
      })),
      proposal,
    );
  }

  #propose(success: readonly TxnOperation[], proposal: Proposal<KvResult>): void {
    const writer = new ByteWriter();
    encodeTxns(writer, [{ success }]);
    this.#outsideCalls(() =>
      this.#parts.group.propose(
        DIRECTORY_KINDS + EntryKind.txn,
        writer.buf,
        0,
        writer.pos,
        proposal,
      ),
    );
  }
}
