import {
  Activity,
  CircleCheck,
  Layers,
  Network,
  Server,
  Timer,
  TriangleAlert,
} from "lucide-preact";
import { useMemo } from "preact/hooks";
import type { Load, Overview as OverviewResponse } from "../api/responses.ts";
import { GroupTable } from "../nodes/group-table.tsx";
import { NodeTable } from "../nodes/node-table.tsx";
import { Figure } from "../ui/figure.tsx";
import { Freshness, isStale } from "../ui/notice.tsx";
import { format, Plot, type Line } from "../ui/plot.tsx";
import { usePolled } from "../hooks/use-polled.ts";
import { assessHealth, failureText, loadOverview } from "./cluster.ts";
import { columnsOf, loadMore, type ValueOf } from "./load.ts";

const CLUSTER_MS = 2000;
const LOAD_MS = 5000;

interface LoadLine extends Line {
  readonly valueOf: ValueOf;
}

const RATES: readonly LoadLine[] = [
  { label: "reads", color: "#3b82f6", valueOf: ({ reads }) => reads?.perSecond ?? 0 },
  { label: "writes", color: "#f59e0b", valueOf: ({ writes }) => writes?.perSecond ?? 0 },
  { label: "messages", color: "#10b981", valueOf: ({ messages }) => messages },
];
const TIMES: readonly LoadLine[] = [
  { label: "reads, p50", color: "#93c5fd", valueOf: ({ reads }) => reads?.p50Ms ?? null },
  { label: "reads, p99", color: "#3b82f6", valueOf: ({ reads }) => reads?.p99Ms ?? null },
  { label: "writes, p50", color: "#fcd34d", valueOf: ({ writes }) => writes?.p50Ms ?? null },
  { label: "writes, p99", color: "#f59e0b", valueOf: ({ writes }) => writes?.p99Ms ?? null },
  { label: "messages, p50", color: "#6ee7b7", valueOf: ({ produced }) => produced?.p50Ms ?? null },
  { label: "messages, p99", color: "#10b981", valueOf: ({ produced }) => produced?.p99Ms ?? null },
];

export function Overview() {
  const polled = usePolled(loadOverview, CLUSTER_MS);
  const loads = usePolled(loadMore, LOAD_MS);
  const [cluster, load] = [polled.value, loads.value];
  if (cluster === null) {
    return <Freshness of={polled} />;
  }
  const isKnown = !isStale(polled);
  const { level, text } = isKnown
    ? assessHealth(cluster)
    : {
        level: "bad",
        text: `The cluster's state is unknown, because node ${cluster.nodeId} does not report it.`,
      };
  return (
    <>
      <h1>Overview</h1>
      <p class={`banner health ${level}`} role="status">
        {level === "good" ? <CircleCheck /> : <TriangleAlert />}
        {text}
      </p>
      {cluster.failedRollouts.length === 0 ? null : <FailedRollouts {...cluster} />}
      <Freshness of={polled} />
      <Figures cluster={isKnown ? cluster : null} load={isKnown && !isStale(loads) ? load : null} />
      {load === null ? null : (
        <div class="plots">
          <LoadPlot title="Requests and messages per second" unit="/s" load={load} lines={RATES} />
          <LoadPlot title="Latency in milliseconds" unit="ms" load={load} lines={TIMES} />
        </div>
      )}
      <NodeTable nodes={cluster.nodes} isStale={!isKnown} />
      {isKnown && cluster.domains.length > 0 ? <Domains {...cluster} /> : null}
      {isKnown ? <Groups overview={cluster} /> : null}
    </>
  );
}

function FailedRollouts({ failedRollouts }: OverviewResponse) {
  return (
    <p class="banner health warning">
      <TriangleAlert />
      <span>
        The last rollout failed and was rolled back in{" "}
        {failedRollouts.map((namespace, at) => (
          <span key={namespace}>
            {at === 0 ? "" : ", "}
            <a href={`#/config/${encodeURIComponent(namespace)}`}>{namespace}</a>
          </span>
        ))}
        .
      </span>
    </p>
  );
}

const LATEST: readonly ValueOf[] = [
  ({ reads, writes }) => (reads?.perSecond ?? 0) + (writes?.perSecond ?? 0),
  ({ messages }) => messages,
  ({ writes }) => writes?.p99Ms ?? null,
];

/** Null stands for data that is missing or old. */
function Figures({
  cluster,
  load,
}: {
  readonly cluster: OverviewResponse | null;
  readonly load: Load | null;
}) {
  const { nodes = [], groupCount = 0 } = cluster ?? {};
  const stopped = cluster?.stopped.count ?? 0;
  const up = nodes.filter(({ reason }) => reason === "").length;
  const share = (count: number, all: number) =>
    cluster === null
      ? { value: "–" }
      : { value: format(count), unit: `of ${format(all)}`, isBad: count < all };
  const [, requests = "–", messages = "–", latency = "–"] = (
    load === null ? [] : columnsOf(load, LATEST)
  )
    .map((column) => column.at(-1) ?? null)
    .map((value) => (value === null ? "–" : format(value)));
  return (
    <dl class="figures">
      <Figure icon={Server} label="Nodes up" {...share(up, nodes.length)} />
      <Figure
        icon={Network}
        label="Groups available"
        {...share(groupCount - stopped, groupCount)}
      />
      <Figure icon={Activity} label="Requests" value={requests} unit="/s" />
      <Figure icon={Layers} label="Messages" value={messages} unit="/s" />
      <Figure icon={Timer} label="Write latency, p99" value={latency} unit="ms" />
    </dl>
  );
}

/** Shows what the failure of each zone and machine would cost. */
function Domains({ domains, groupCount }: OverviewResponse) {
  return (
    <section>
      <h2>Failure domains</h2>
      <table>
        <thead>
          <tr>
            <th>Domain</th>
            <th>Nodes</th>
            <th>If it fails</th>
          </tr>
        </thead>
        <tbody>
          {domains.map((domain) => (
            <tr key={domain.kind + domain.name}>
              <td class="name">
                {domain.kind} {domain.name}
              </td>
              <td>{domain.nodes.join(", ")}</td>
              <td class={domain.stopped.count > 0 ? "alarm" : ""}>
                {failureText(domain, groupCount)}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

interface LoadPlotProps {
  readonly title: string;
  readonly unit: string;
  readonly load: Load;
  readonly lines: readonly LoadLine[];
}

function LoadPlot({ title, unit, load, lines }: LoadPlotProps) {
  const values = lines.map(({ valueOf }) => valueOf);
  const data = useMemo(() => columnsOf(load, values), [load]);
  return <Plot title={title} unit={unit} lines={lines} data={data} />;
}

/** Lists the groups that need attention, and counts the others. */
function Groups({
  overview: { groupCount, lag, needy, nodes },
}: {
  readonly overview: OverviewResponse;
}) {
  const isAway = nodes.some(({ reason }) => reason !== "");
  const allClear = isAway
    ? "Apart from the unreachable nodes, no group needs attention. "
    : "No group needs attention. ";
  return (
    <section>
      <h2>Groups</h2>
      {needy.length === 0 ? null : <GroupTable groups={needy} />}
      <p>
        {needy.length > 0 ? "" : allClear}
        {lag > 0 ? `The slowest replica is ${lag.toLocaleString("en")} entries behind. ` : ""}
        <a href="#/nodes">
          {groupCount === 1
            ? "Show the group"
            : `Show all ${groupCount.toLocaleString("en")} groups`}
        </a>
      </p>
    </section>
  );
}
