import { LatencyHistogram } from "@dt/rpc/internal";
import { describe, expect, it } from "vitest";
import { negotiate, OPEN_METRICS, PLAIN_TEXT } from "./exposition.ts";
import { counter, gauge, histogram } from "./family.ts";

describe("the metrics exposition format", () => {
  it("escapes label values and writes non-finite numbers", () => {
    const labels = { code: 'a\\b\n"c"' };
    const text = PLAIN_TEXT.write([
      gauge("temperature", "Of the room.", [{ labels, value: Infinity }]),
    ]);
    expect(text).toBe(
      [
        "# HELP temperature Of the room.",
        "# TYPE temperature gauge",
        String.raw`temperature{code="a\\b\n\"c\""} +Inf`,
        "",
      ].join("\n"),
    );
  });

  it("omits the _total suffix from counter names and ends with EOF in OpenMetrics", () => {
    const calls = counter("calls_total", "Calls.", 3);
    expect(PLAIN_TEXT.write([calls])).toContain("# TYPE calls_total counter\ncalls_total 3\n");
    expect(OPEN_METRICS.write([calls])).toBe(
      "# HELP calls Calls.\n# TYPE calls counter\ncalls_total 3\n# EOF\n",
    );
  });

  it("writes cumulative histogram buckets, with bounds formatted per format", () => {
    const times = new LatencyHistogram();
    times.record(0.7);
    times.record(60);
    const family = histogram("wait_seconds", "Waits.", times);
    const plain = PLAIN_TEXT.write([family]);
    expect(plain).toContain('wait_seconds_bucket{le="0.5"} 0\nwait_seconds_bucket{le="1"} 1\n');
    expect(plain).toContain('{le="+Inf"} 2\nwait_seconds_sum 60.7\nwait_seconds_count 2\n');
    expect(OPEN_METRICS.write([family])).toContain('wait_seconds_bucket{le="1.0"} 1\n');
  });

  it.each([
    [undefined, PLAIN_TEXT],
    ["*/*", PLAIN_TEXT],
    ["text/plain;version=0.0.4;q=0.5,*/*;q=0.1", PLAIN_TEXT],
    [
      "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.2",
      OPEN_METRICS,
    ],
    ["application/openmetrics-text;q=0.1,text/plain;q=0.9", PLAIN_TEXT],
    ["application/openmetrics-text; version=1.0.0", OPEN_METRICS],
  ])("is negotiated from the header %s", (accept, format) => {
    expect(negotiate(accept)).toBe(format);
  });
});
