import { expect, it } from "vitest";
import { badWatch, type WatchOptions } from "./watch-options.ts";

it.each<WatchOptions>([
  { from: 0 },
  { from: 1.5 },
  { from: 5, initial: true },
  { from: 5, latest: true },
  { latest: true, previous: true },
  { latest: true, bookmarks: true },
  { recursive: true, prefix: true },
  { only: "both" as never },
  { timeoutMs: 0 },
])("a watch with %j is rejected before anything is sent", (options) => {
  expect(badWatch("a", options)).toMatchObject({ code: "DT_KV_REQUEST_MALFORMED" });
});
