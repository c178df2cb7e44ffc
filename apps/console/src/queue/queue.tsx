import { Layers } from "lucide-preact";
import { useCallback, useState } from "preact/hooks";
import type { Consumer, Topic } from "../api/responses.ts";
import { Filter } from "../ui/filter.tsx";
import { Freshness } from "../ui/notice.tsx";
import { usePolled } from "../hooks/use-polled.ts";
import { useDebounced } from "../hooks/use-debounced.ts";
import { TopicPage } from "./topic-page.tsx";
import { loadQueue } from "./topics.ts";
import { WorkQueues } from "./work-queues.tsx";
import { Empty, noneText } from "../ui/empty.tsx";

const LIST_MS = 5000;
const PAGE_SIZE = 100;

export function Queue({ name }: { readonly name: string }) {
  return name === "" ? <Topics /> : <TopicPage topic={name} />;
}

function Topics() {
  const [filter, setFilter] = useState("");
  const [topics, setTopics] = useState(PAGE_SIZE);
  const [consumers, setConsumers] = useState(PAGE_SIZE);
  const find = useDebounced(filter);
  const load = useCallback(() => loadQueue(find, topics, consumers), [find, topics, consumers]);
  const polled = usePolled(load, LIST_MS);
  const queue = polled.value;
  if (queue === null) {
    return <Freshness of={polled} />;
  }
  const empty =
    find === "" ? (
      <Empty icon={Layers} title={noneText("topics")}>
        <code>dt mq topic create orders</code> creates one.
      </Empty>
    ) : (
      <Empty icon={Layers} title="Nothing matches." />
    );
  return (
    <>
      <div class="title">
        <h1>Queue</h1>
        <Filter label="Search topics and consumer groups" value={filter} onInput={setFilter} />
      </div>
      <Freshness of={polled} />
      {queue.topics.length + queue.consumers.length > 0 ? null : empty}
      {queue.topics.length === 0 ? null : <TopicTable topics={queue.topics} />}
      {queue.hasMoreTopics ? (
        <button type="button" onClick={() => setTopics(topics + PAGE_SIZE)}>
          Show more topics
        </button>
      ) : null}
      <WorkQueues queues={queue.workQueues} />
      {queue.consumers.length === 0 ? null : <ConsumerTable consumers={queue.consumers} />}
      {queue.consumerCount > queue.consumers.length ? (
        <p>
          <button type="button" onClick={() => setConsumers(consumers + PAGE_SIZE)}>
            Show more groups
          </button>{" "}
          Showing the {queue.consumers.length} of {queue.consumerCount.toLocaleString("en")} with
          the largest lag
        </p>
      ) : null}
    </>
  );
}

function TopicTable({ topics }: { readonly topics: readonly Topic[] }) {
  return (
    <section class="wide" tabIndex={0}>
      <h2>Topics</h2>
      <table>
        <thead>
          <tr>
            <th>Topic</th>
            <th class="number">Partitions</th>
            <th class="number">Replicas</th>
            <th>State</th>
          </tr>
        </thead>
        <tbody>
          {topics.map(
            ({
              name,
              partitions,
              replicas,
              wantedReplicas,
              state,
              cleanup = "delete",
              problem,
            }) => (
              <tr key={name} class={problem === undefined ? "" : "bad"}>
                <td class="name">
                  <TopicLink name={name} />{" "}
                  {cleanup === "delete" ? null : <span class="tag">{cleanup}</span>}
                </td>
                <td class="number">{partitions}</td>
                <td class="number">
                  {(replicas ?? 0) < (wantedReplicas ?? 0)
                    ? `${replicas} of ${wantedReplicas}`
                    : replicas}
                </td>
                <td>
                  {problem ?? (
                    <span class={`tag ${state === "ready" ? "live" : "drafted"}`}>{state}</span>
                  )}
                </td>
              </tr>
            ),
          )}
        </tbody>
      </table>
    </section>
  );
}

function ConsumerTable({ consumers }: { readonly consumers: readonly Consumer[] }) {
  return (
    <section class="wide" tabIndex={0}>
      <h2>Consumer groups</h2>
      <table>
        <thead>
          <tr>
            <th>Group</th>
            <th class="number">Members</th>
            <th class="number">Lag</th>
            <th>Topics</th>
          </tr>
        </thead>
        <tbody>
          {consumers.map(({ group, members, lag, topics, behind }) => (
            <tr key={group}>
              <td>{group}</td>
              <td class={`number ${members === 0 && lag !== 0 ? "alarm" : ""}`}>{members}</td>
              <td class="number">{lag?.toLocaleString("en") ?? "unknown"}</td>
              <td>
                {topics.map((name) => (
                  <div key={name}>
                    <TopicLink name={name} />
                    {behind
                      .filter(({ topic }) => topic === name)
                      .map(({ partition, offset }) => (
                        <div key={partition} class="quiet">
                          continues at{" "}
                          <a
                            href={`#/queue/${encodeURIComponent(name)}?partition=${partition}&offset=${offset}`}
                          >
                            partition {partition}, offset {offset}
                          </a>
                        </div>
                      ))}
                  </div>
                ))}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function TopicLink({ name }: { readonly name: string }) {
  return <a href={`#/queue/${encodeURIComponent(name)}`}>{name}</a>;
}
