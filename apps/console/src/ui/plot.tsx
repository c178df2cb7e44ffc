import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";

export interface Line {
  readonly label: string;
  readonly color: string;
}

interface PlotProps {
  readonly title: string;
  readonly unit: string;
  readonly lines: readonly Line[];
  /** Times in seconds since the epoch, followed by the values of each line. */
  readonly data: readonly (readonly (number | null)[])[];
}

const HEIGHT = 180;
const LEAST_SECONDS = 120;

/** A time series plot that ends at the present. */
export function Plot({ title, unit, lines, data }: PlotProps) {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  useEffect(() => {
    const element = container.current;
    if (element === null) {
      return;
    }
    const drawn = new uPlot(optionsFor(element, unit, lines), data as uPlot.AlignedData, element);
    plot.current = drawn;
    const observer = new ResizeObserver(() =>
      drawn.setSize({ width: element.clientWidth, height: HEIGHT }),
    );
    observer.observe(element);
    const theme = window.matchMedia("(prefers-color-scheme: dark)");
    const redraw = (): void => drawn.redraw();
    theme.addEventListener("change", redraw);
    return () => {
      theme.removeEventListener("change", redraw);
      observer.disconnect();
      drawn.destroy();
    };
    // The plot is created once, and only its data changes afterwards.
  }, []);
  useEffect(() => plot.current?.setData(data as uPlot.AlignedData), [data]);
  return (
    <figure>
      <figcaption>{title}</figcaption>
      <div class="plot" ref={container} />
    </figure>
  );
}

function optionsFor(element: HTMLElement, unit: string, lines: readonly Line[]): uPlot.Options {
  // Evaluated on each redraw, because the color scheme may change.
  const color = (): string => getComputedStyle(element).color;
  const axis = {
    stroke: color,
    font: "11px system-ui",
    grid: { stroke: "#8882", width: 1 },
    ticks: { show: false },
  };
  return {
    width: element.clientWidth,
    height: HEIGHT,
    legend: { live: true },
    scales: {
      x: { range: ({ data }) => [beginningOf(data), data[0].at(-1) ?? 0] },
      y: { range: (_plot, _low, high) => [0, high > 0 ? high * 1.1 : 1] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        incrs: [60, 300, 600, 900],
        values: (_plot, times) => times.map(clockOf),
      },
      { ...axis, size: 48, values: (_plot, values) => values.map((each) => format(each)) },
    ],
    series: [
      {
        label: "",
        value: (_plot: uPlot, time: number | null) => (time === null ? "latest" : clockOf(time)),
      },
      ...lines.map(({ label, color: stroke }) => ({
        label,
        stroke,
        width: 2,
        points: { show: false, filter: isolatedPoints },
        value: (plot: uPlot, pointed: number | null, line: number, at: number | null) => {
          const value = at === null ? plot.data[line]?.at(-1) : pointed;
          return value === null || value === undefined ? "–" : `${format(value)} ${unit}`.trimEnd();
        },
      })),
    ],
  };
}

/** Selects isolated points, which no line segment would show. */
function isolatedPoints({ data }: uPlot, line: number): number[] {
  const values = data[line] ?? [];
  const isThere = (at: number): boolean => typeof values[at] === "number";
  return [...values.keys()].filter((at) => isThere(at) && !isThere(at - 1) && !isThere(at + 1));
}

/** Returns the first time with data, because a server that started recently has less than an hour. */
function beginningOf([times, ...columns]: uPlot.AlignedData): number {
  const first = times.findIndex((_, at) => columns.some((column) => (column[at] ?? 0) > 0));
  return Math.min(times[first] ?? Infinity, (times.at(-1) ?? 0) - LEAST_SECONDS);
}

export function format(value: number): string {
  return value >= 10 || Number.isInteger(value)
    ? Math.round(value).toLocaleString("en")
    : value.toPrecision(2);
}

function clockOf(seconds: number): string {
  const options = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" } as const;
  return new Date(seconds * 1000).toLocaleTimeString([], options);
}
