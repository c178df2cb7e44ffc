import { useState } from "preact/hooks";
import type { JobSchedule } from "../api/responses.ts";
import { useTask } from "../hooks/use-task.ts";
import { Confirmation } from "../ui/confirmation.tsx";
import { Notice } from "../ui/notice.tsx";
import { act } from "./requests.ts";
import { TimeText } from "../ui/time-text.tsx";

interface SchedulesProps {
  readonly schedules: readonly JobSchedule[];
  readonly onChange: () => Promise<void>;
}

export function Schedules({ schedules, onChange }: SchedulesProps) {
  const { error, isBusy, run } = useTask();
  const [removed, setRemoved] = useState<JobSchedule | null>(null);
  const change = async ({ topic, name, seen }: JobSchedule, action: string): Promise<void> => {
    await act({ topic, schedule: name, action, seen: action === "remove" ? seen : "" });
    await onChange();
    setRemoved(null);
  };
  return schedules.length === 0 ? null : (
    <section class="wide schedules" tabIndex={0}>
      <h2>Schedules</h2>
      <table>
        <thead>
          <tr>
            <th>Schedule</th>
            <th>When</th>
            <th class="extra">Data</th>
            <th class="extra">Last</th>
            <th>Next</th>
            <td />
          </tr>
        </thead>
        <tbody>
          {schedules.map((each) => (
            <tr key={`${each.topic} ${each.name}`}>
              <td class="name">
                {each.name} <span class="quiet">on {each.topic}</span>
                {each.lastError === null ? null : <div class="alarm">{each.lastError}</div>}
              </td>
              <td title={`Missed occurrences: ${each.missed}`}>
                <code class="short">{each.cron}</code> <span class="quiet">{each.timeZone}</span>
              </td>
              <td class="extra excerpt" title={each.value ?? ""}>
                {each.value}
              </td>
              <td class="extra short">
                {each.lastMs === null ? <i>never</i> : <TimeText ms={each.lastMs} />}
              </td>
              <td class="short">
                {each.nextMs === null ? (
                  <span class="tag drafted">{each.isPaused ? "paused" : "ended"}</span>
                ) : (
                  <TimeText ms={each.nextMs} />
                )}
              </td>
              <td class="actions">
                {each.mayChange ? (
                  <>
                    <button
                      type="button"
                      disabled={isBusy}
                      onClick={() => run(() => change(each, each.isPaused ? "resume" : "pause"))}
                    >
                      {each.isPaused ? "Resume" : "Pause"}
                    </button>{" "}
                    <button type="button" class="danger" onClick={() => setRemoved(each)}>
                      Remove
                    </button>
                  </>
                ) : null}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <Notice error={error} />
      {removed === null ? null : (
        <Confirmation
          name={removed.name}
          scope={`${removed.topic} ${removed.seen}`}
          label="Schedule name"
          action="Remove schedule"
          onCancel={() => setRemoved(null)}
          onConfirm={() => change(removed, "remove")}
        >
          <p>
            This removes the schedule <strong>{removed.name}</strong> of the topic{" "}
            <strong>{removed.topic}</strong>. The jobs that it has already sent stay in their
            queues.
          </p>
        </Confirmation>
      )}
    </section>
  );
}
