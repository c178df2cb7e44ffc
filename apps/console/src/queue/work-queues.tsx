import type { JobsOverview } from "../api/responses.ts";
import { durationText } from "../ui/count-text.ts";

/** A due job that has waited longer is highlighted. */
const LONG_WAIT_MS = 300_000;

export function WorkQueues({ queues }: Pick<JobsOverview, "queues">) {
  return queues.length === 0 ? null : (
    <section class="wide work-queues" tabIndex={0}>
      <h2>Work queues</h2>
      <table>
        <thead>
          <tr>
            <th>Queue</th>
            <th class="number" title="All unfinished jobs">
              Depth
            </th>
            <th class="number">Running</th>
            <th class="number extra">Retrying</th>
            <th class="number">Failed</th>
            <th class="number" title="How long the oldest due job has waited for a worker">
              Oldest due
            </th>
            <th class="number extra" title="Since the queue was created">
              All-time retries
            </th>
            <th class="number" title="Includes the dead jobs that were retried or removed">
              All-time dead
            </th>
          </tr>
        </thead>
        <tbody>
          {queues.map(({ topic, queue, left, open, oldestDueAgeMs: ageMs, ...counts }) => (
            <tr key={`${topic} ${queue}`}>
              <td class="name">
                {counts.isPlaceholder === true ? (
                  queue
                ) : (
                  <a href={`#/jobs/${topic}/${encodeURIComponent(queue)}`}>{queue}</a>
                )}{" "}
                <span class="quiet">on {topic}</span>
                {counts.isPaused === true ? (
                  <>
                    {" "}
                    <span class="tag drafted">paused</span>
                  </>
                ) : null}
                {counts.isPartial === true ? (
                  <div class="alarm">The counts lack a partition that is unavailable.</div>
                ) : null}
              </td>
              <Count of={left + open} />
              <Count of={counts.running} />
              <Count of={counts.retrying} style="extra" />
              <Count of={counts.failed} style={counts.failed > 0 ? "alarm" : ""} />
              <td class={`number ${(ageMs ?? 0) > LONG_WAIT_MS ? "alarm" : ""}`}>
                {ageMs === undefined ? "unknown" : ageText(ageMs)}
              </td>
              <Count of={counts.retries} style="extra" />
              <Count of={counts.deadLetters} />
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Count({ of, style = "" }: { readonly of: number | undefined; readonly style?: string }) {
  return <td class={`number ${style}`}>{of?.toLocaleString("en") ?? "unknown"}</td>;
}

function ageText(ms: number): string {
  return ms === 0 ? "none" : durationText(ms);
}
