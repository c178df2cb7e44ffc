import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import type { Partition, TopicView } from "../api/responses.ts";
import { Freshness } from "../ui/notice.tsx";
import { sizeText } from "../ui/size-text.ts";
import { usePolled } from "../hooks/use-polled.ts";
import { LagPlot } from "./lag-plot.tsx";
import { MessageList } from "./message-list.tsx";
import { loadTopic } from "./topics.ts";
import { WorkQueues } from "./work-queues.tsx";

const POLL_MS = 3000;
/** The server's page size for partitions. */
const PAGE_SIZE = 50;

export function TopicPage({ topic }: { readonly topic: string }) {
  const linked = linkedPosition();
  /** The first partition in the table. Null until the user changes the page. */
  const [from, setFrom] = useState<number | null>(null);
  const load = useCallback(
    (last: TopicView | null) => loadTopic(topic, from ?? last?.from ?? null),
    [topic, from],
  );
  const polled = usePolled(load, POLL_MS);
  const view = polled.value;
  useEffect(() => {
    // The topic was created again with fewer partitions.
    if (view !== null && view.from >= view.partitionCount) {
      setFrom(0);
    }
  }, [view]);
  const [clicked, setClicked] = useState<number | null>(null);
  /** The first partition that had messages when the page was opened. */
  const first = useRef<number | null>(null);
  if (view !== null) {
    first.current ??= view.from + Math.max(0, view.partitions.findIndex(hasMessages));
  }
  const chosen = clicked ?? linked?.partition ?? first.current ?? 0;
  return (
    <>
      <p class="path">
        <a href="#/queue">Queue</a>
      </p>
      <h1>{topic}</h1>
      <Freshness of={polled} />
      {view === null ? null : (
        <>
          {view.cleanup === "delete" ? null : (
            <p>
              <span class="tag">{view.cleanup}</span> This topic keeps the latest message of each
              key. Its offsets have gaps, which count toward the lag.
            </p>
          )}
          <PartitionTable view={view} chosen={chosen} onChoose={setClicked} />
          {view.partitionCount > view.partitions.length ? (
            <Pages view={view} onTurn={setFrom} />
          ) : null}
          <LagPlot topic={topic} />
          <WorkQueues queues={view.workQueues} />
          <MessageList
            key={chosen}
            topic={topic}
            partition={chosen}
            first={chosen === linked?.partition ? { offset: linked.offset } : null}
            isCompacted={view.cleanup !== "delete"}
          />
        </>
      )}
    </>
  );
}

/** Returns the message that the page's address names, if any. */
function linkedPosition(): { readonly partition: number; readonly offset: number } | null {
  const [, partition, offset] = /\?partition=(\d+)&offset=(\d+)$/u.exec(location.hash) ?? [];
  return partition === undefined ? null : { partition: Number(partition), offset: Number(offset) };
}

function hasMessages(partition: Partition | null): boolean {
  return partition !== null && partition.nextOffset > partition.startOffset;
}

interface PartitionTableProps {
  readonly view: TopicView;
  readonly chosen: number;
  readonly onChoose: (partition: number) => void;
}

function PartitionTable({ view, chosen, onChoose }: PartitionTableProps) {
  return (
    <section>
      <h2>Partitions</h2>
      <div class="wide long" tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th>Partition</th>
              <th class="number extra">First offset</th>
              <th class="number">Next offset</th>
              <th class="number">Size</th>
              <td />
            </tr>
          </thead>
          <tbody>
            {view.partitions.map((known, at) => {
              const partition = view.from + at;
              return (
                <tr key={partition} class={known === null ? "bad" : ""}>
                  <td>{partition}</td>
                  <td class="number extra">{known?.startOffset.toLocaleString("en")}</td>
                  <td class="number">{known?.nextOffset.toLocaleString("en") ?? "unknown"}</td>
                  <td class="number">{known === null ? "" : sizeText(known.bytes)}</td>
                  <td class="actions">
                    <button
                      type="button"
                      aria-pressed={partition === chosen}
                      onClick={() => onChoose(partition)}
                    >
                      Messages
                    </button>
                  </td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </section>
  );
}

interface PagesProps {
  readonly view: TopicView;
  readonly onTurn: (from: number) => void;
}

function Pages({ view: { from, partitionCount, partitions }, onTurn }: PagesProps) {
  const next = from + partitions.length;
  return (
    <p class="row">
      <button
        type="button"
        disabled={from === 0}
        onClick={() => onTurn(Math.max(0, from - PAGE_SIZE))}
      >
        Previous partitions
      </button>
      <button type="button" disabled={next >= partitionCount} onClick={() => onTurn(next)}>
        Next partitions
      </button>
      <label>
        from{" "}
        <input
          type="number"
          min={0}
          max={partitionCount - 1}
          value={from}
          onChange={({ currentTarget }) =>
            onTurn(Math.min(partitionCount - 1, Math.max(0, currentTarget.valueAsNumber || 0)))
          }
        />
      </label>
      <span>of {partitionCount.toLocaleString("en")}</span>
    </p>
  );
}
