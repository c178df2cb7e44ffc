import { useCallback } from "preact/hooks";
import { isStale } from "../ui/notice.tsx";
import { Plot } from "../ui/plot.tsx";
import { usePolled } from "../hooks/use-polled.ts";
import { loadLag } from "./topics.ts";

const POLL_MS = 15_000;
const COLORS = ["#3b82f6", "#f59e0b", "#10b981", "#ef4444", "#a78bfa", "#ec4899"] as const;

/** Plots the last hour's lag of the consumer groups that currently lag most. */
export function LagPlot({ topic }: { readonly topic: string }) {
  const load = useCallback(() => loadLag(topic), [topic]);
  const polled = usePolled(load, POLL_MS);
  // The legend would call the last known lag the present one.
  const history = isStale(polled) ? null : polled.value;
  if (history === null || history.consumers.length === 0) {
    return null;
  }
  const shown = history.consumers
    .toSorted((a, b) => (b.lags.at(-1) ?? 0) - (a.lags.at(-1) ?? 0))
    .slice(0, COLORS.length)
    .toSorted((a, b) => (a.group < b.group ? -1 : 1));
  return (
    <Plot
      // A different set of lines needs a new plot.
      key={shown.map(({ group }) => group).join("\n")}
      title="Consumer group lag in messages"
      unit=""
      lines={shown.map(({ group }, at) => ({ label: group, color: COLORS[at] ?? "" }))}
      data={[history.times, ...shown.map(({ lags }) => lags)]}
    />
  );
}
