import { LEASES_PER_HISTORY, type Given, type SettledJob } from "../../../command/work.ts";
import { historyTermOf, type Histories } from "../../../history.ts";

/*
 * A worker names its lease by the job's `tries`, and shows `tries - postponed` to its handler. The leader adds a multiple of the
 * history term to both. A lease of an earlier history then matches no job, even if its worker knows nothing about histories.
 */

export function withLeaseIds(given: Given, histories: Histories): Given {
  const base = historyTermOf(histories) * LEASES_PER_HISTORY;
  if (base === 0) {
    return given;
  }
  const jobs = given.jobs.map(({ offset, tries, postponed = 0, expiries = 0 }) => ({
    offset,
    tries: base + tries,
    postponed: base + postponed,
    expiries,
  }));
  return { jobs, batches: given.batches };
}

/** Passes the outcomes of the current history to `settle`. Returns the offsets of the jobs whose lease is lost. */
export function settleLeases(
  jobs: readonly SettledJob[],
  histories: Histories,
  settle: (job: SettledJob) => boolean,
): number[] {
  const base = historyTermOf(histories) * LEASES_PER_HISTORY;
  const lost: number[] = [];
  const outdated = new Set<number>();
  for (const job of jobs) {
    if (job.tries <= base) {
      outdated.add(job.offset);
    } else if (!settle(base > 0 ? { ...job, tries: job.tries - base } : job)) {
      lost.push(job.offset);
    }
  }
  if (outdated.size > 0) {
    // The worker may also hold the new job with that offset, and would abort it.
    jobs.forEach(({ offset, tries }) => tries > base && outdated.delete(offset));
  }
  return [...lost, ...outdated];
}
