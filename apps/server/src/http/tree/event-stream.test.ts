import type { KvWatch } from "@dt/kv";
import { expect, test, vi } from "vitest";
import { HttpError } from "../http-error.ts";
import { eventStream, type Admit } from "./event-stream.ts";

test("an idle watch stays open while its client remains authorized", async () => {
  vi.useFakeTimers();
  try {
    let isOver = false;
    const watch = {
      next: () => new Promise<never>(() => {}),
      close: () => {
        isOver = true;
      },
    } as unknown as KvWatch;
    const admit = vi.fn<Admit>(async () => {});
    const pieces = eventStream({ watch, refusal: null }, false, admit, () => {});
    const next = async (): Promise<unknown> => {
      const piece = pieces.next();
      await vi.advanceTimersByTimeAsync(15_000);
      return (await piece).value;
    };
    expect([await next(), await next(), isOver]).toEqual([":\n\n", ":\n\n", false]);
    admit.mockRejectedValueOnce(new HttpError("DT_HTTP_LOGIN", "who is it?"));
    expect(await next()).toContain('"DT_HTTP_LOGIN"');
    expect([await next(), isOver]).toEqual([undefined, true]);
  } finally {
    vi.useRealTimers();
  }
});
