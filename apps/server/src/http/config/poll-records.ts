import type { NodeClient } from "@dt/cluster/internal";
import { recordPolls, type PollReport } from "@dt/kv/internal";
import type { Logger } from "pino";

const BATCH_REPORTS = 256;
/** At this backlog, further instances are recorded by a later request. */
const MAX_REPORTS = 65_536;
const WARNING_INTERVAL_MS = 60_000;

interface Pending {
  report: PollReport;
  readonly done: PromiseWithResolvers<void>;
}

/** Records HTTP clients as instances, one batch at a time, so that a fleet's reports do not delay its release. */
export class PollRecords {
  readonly #client: NodeClient;
  readonly #logger: Logger;
  readonly #before: () => Promise<void>;
  /** The latest report of each instance, by key. */
  readonly #pending = new Map<string, Pending>();
  #isWriting = false;
  #warnedMs = -Infinity;

  /** A batch waits for `before`. */
  constructor(client: NodeClient, logger: Logger, before: () => Promise<void>) {
    this.#before = before;
    this.#client = client;
    this.#logger = logger;
  }

  /** Never rejects, because a full disk or quota must not keep the settings from an application. */
  async add(report: PollReport): Promise<void> {
    const known = this.#pending.get(report.key);
    if (known === undefined && this.#pending.size >= MAX_REPORTS) {
      return;
    }
    const pending = known ?? { report, done: Promise.withResolvers<void>() };
    pending.report = report;
    this.#pending.set(report.key, pending);
    if (!this.#isWriting) {
      void this.#write();
    }
    await pending.done.promise;
  }

  /** Drops the reports that have not been written. */
  close(): void {
    this.#pending.forEach(({ done }) => done.resolve());
    this.#pending.clear();
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    while (this.#pending.size > 0) {
      await this.#before();
      const batch: Pending[] = [];
      for (const [key, pending] of this.#pending) {
        this.#pending.delete(key);
        if (batch.push(pending) === BATCH_REPORTS) {
          break;
        }
      }
      try {
        await recordPolls(
          this.#client.tree,
          batch.map(({ report }) => report),
        );
      } catch (error) {
        this.#warn(error);
      }
      batch.forEach(({ done }) => done.resolve());
    }
    this.#isWriting = false;
  }

  #warn(error: unknown): void {
    if (performance.now() - this.#warnedMs >= WARNING_INTERVAL_MS) {
      this.#warnedMs = performance.now();
      this.#logger.warn({ error }, "cannot record an HTTP client as an instance");
    }
  }
}
