import { ListChecks } from "lucide-preact";
import { useCallback, useState } from "preact/hooks";
import type { JobsOverview } from "../api/responses.ts";
import { useDebounced } from "../hooks/use-debounced.ts";
import { usePolled } from "../hooks/use-polled.ts";
import { WorkQueues } from "../queue/work-queues.tsx";
import { Filter } from "../ui/filter.tsx";
import { Freshness } from "../ui/notice.tsx";
import { QueuePage } from "./queue-page.tsx";
import { loadJobs } from "./requests.ts";
import { Schedules } from "./schedules.tsx";
import { Empty, noneText } from "../ui/empty.tsx";

const LIST_MS = 5000;

/** `name` is empty or `topic/queue`. */
export function Jobs({ name }: { readonly name: string }) {
  const [topic = "", ...queue] = name.split("/");
  return queue.length === 0 ? <Queues /> : <QueuePage topic={topic} queue={queue.join("/")} />;
}

function Queues() {
  const [filter, setFilter] = useState("");
  const find = useDebounced(filter);
  const load = useCallback(() => loadJobs<JobsOverview>({ find }), [find]);
  const polled = usePolled(load, LIST_MS);
  const { value, refresh } = polled;
  return (
    <>
      <div class="title">
        <h1>Jobs</h1>
        <Filter label="Search topics" value={filter} onInput={setFilter} />
      </div>
      <Freshness of={polled} />
      {value?.queues.length === 0 ? (
        <Empty
          icon={ListChecks}
          title={find === "" ? noneText("work queues", "") : "No topic with a work queue matches."}
        >
          The first job or worker of a queue creates it.
        </Empty>
      ) : null}
      <WorkQueues queues={value?.queues ?? []} />
      <Schedules schedules={value?.schedules ?? []} onChange={refresh} />
      {value?.hasMoreTopics === true ? (
        <p class="quiet">There are more topics. Search for one to see its queues.</p>
      ) : null}
    </>
  );
}
