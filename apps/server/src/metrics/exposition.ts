import type { Family, Labels, Sample } from "./family.ts";

/**
 * A Prometheus text format. Every value is a plain number that is kept elsewhere and read on a
 * scrape, so a library such as prom-client would add a dependency only for this formatting.
 */
export interface Exposition {
  readonly contentType: string;
  write(families: readonly Family[]): string;
}

/** The format that every version of Prometheus reads. */
export const PLAIN_TEXT: Exposition = {
  contentType: "text/plain; version=0.0.4; charset=utf-8",
  write: (families) => families.map((family) => writeFamily(family, family.name, String)).join(""),
};

/** https://prometheus.io/docs/specs/om/open_metrics_spec/ */
export const OPEN_METRICS: Exposition = {
  contentType: "application/openmetrics-text; version=1.0.0; charset=utf-8",
  write(families) {
    const texts = families.map((family) =>
      writeFamily(family, family.name.replace(/_total$/u, ""), decimal),
    );
    return `${texts.join("")}# EOF\n`;
  },
};

const MEDIA_TYPE = /^\s*(?<type>[^\s;]+)(?:.*;\s*q=(?<weight>[\d.]+))?/u;

/** Selects the format by the `Accept` header: plain text, unless OpenMetrics has at least the same weight. */
export function negotiate(accept: string | undefined): Exposition {
  let [openMetrics, plainText] = [0, 0];
  for (const range of accept?.split(",") ?? []) {
    const { type = "", weight = "1" } = MEDIA_TYPE.exec(range)?.groups ?? {};
    if (type === "application/openmetrics-text") {
      openMetrics = Math.max(openMetrics, Number(weight));
    } else if (type === "text/plain") {
      plainText = Math.max(plainText, Number(weight));
    }
  }
  return openMetrics > 0 && openMetrics >= plainText ? OPEN_METRICS : PLAIN_TEXT;
}

type WriteBound = (bound: number) => string;

function writeFamily(
  { type, help, samples }: Family,
  title: string,
  writeBound: WriteBound,
): string {
  const lines = samples.map((sample) => writeSample(sample, writeBound)).join("");
  return `# HELP ${title} ${escape(help)}\n# TYPE ${title} ${type}\n${lines}`;
}

function writeSample({ name, labels, value }: Sample, writeBound: WriteBound): string {
  return `${name}${writeLabels(labels, writeBound)} ${writeNumber(value)}\n`;
}

function writeLabels(labels: Labels, writeBound: WriteBound): string {
  const pairs = Object.entries(labels).map(([name, value]) => {
    const isBound = name === "le" && Number.isFinite(value);
    const text = isBound ? writeBound(Number(value)) : writeValue(value);
    return `${name}="${escape(text).replaceAll('"', String.raw`\"`)}"`;
  });
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function writeValue(value: string | number): string {
  return typeof value === "number" ? writeNumber(value) : value;
}

function writeNumber(value: number): string {
  if (Math.abs(value) === Infinity) {
    return value > 0 ? "+Inf" : "-Inf";
  }
  return String(value);
}

/** OpenMetrics writes a bucket bound as a decimal: 1.0, not 1. */
function decimal(bound: number): string {
  return Number.isInteger(bound) ? `${bound}.0` : String(bound);
}

function escape(text: string): string {
  return text.replaceAll("\\", String.raw`\\`).replaceAll("\n", String.raw`\n`);
}
