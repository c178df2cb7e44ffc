import { until } from "@dt/test-kit";
import { onTestFinished } from "vitest";
import type { ServerOptions } from "../../src/index.ts";
import { memoryBudget } from "../../src/memory-budget.ts";
import { HEADER_BYTES, REQUEST_BYTE, writeHeader } from "../../src/wire/frame.ts";
import { startServer } from "./pair.ts";

/** Starts a server that throttles every peer except those of the role "member". The budget must be free at the end. */
export function startThrottled(
  limitBytes: number,
  options: ServerOptions = {},
): ReturnType<typeof startServer> {
  const before = memoryBudget.limitBytes;
  memoryBudget.limitBytes = limitBytes;
  onTestFinished(async () => {
    memoryBudget.limitBytes = before;
    await until(
      "the release of the budget",
      () => memoryBudget.used.rpc + memoryBudget.used.requests === 0,
    );
  });
  return startServer(options, { isThrottled: (peer) => peer.role !== "member" });
}

export function requestFrame(command: number, seq: number, body: Uint8Array): Buffer {
  const frame = Buffer.concat([Buffer.alloc(HEADER_BYTES), body]);
  writeHeader(frame, 0, frame.length, REQUEST_BYTE, 0, command, seq, 0, 0);
  return frame;
}
