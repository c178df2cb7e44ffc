import { expect, test } from "vitest";
import { QueuedRequests } from "./queued-requests.ts";

const body = Buffer.alloc(0);

test("requests leave in arrival order, however pushes and shifts alternate", () => {
  const queued = new QueuedRequests();
  const left: number[] = [];
  let next = 0;
  for (let round = 0; round < 100; round++) {
    for (let count = 0; count < round % 7; count++) {
      queued.push({
        command: next++,
        groupId: 0,
        seq: 0,
        deadlineMs: 0,
        extension: null,
        frameBytes: 16,
        body,
        isCancelled: false,
      });
    }
    for (let count = 0; count < round % 5; count++) {
      const request = queued.shift();
      if (request !== null) {
        left.push(request.command);
      }
    }
    expect(queued.isEmpty).toBe(left.length === next);
  }
  for (let request = queued.shift(); request !== null; request = queued.shift()) {
    left.push(request.command);
  }
  expect(left).toEqual(Array.from({ length: next }, (_, index) => index));
  expect(queued.isEmpty).toBe(true);
});
