import { PassThrough } from "node:stream";
import { RaftError } from "@dt/raft";
import { expect, it } from "vitest";
import { viewAfterwards } from "./members-command.ts";

it("reports a membership change as successful when listing the members afterwards fails", async () => {
  const stderr = new PassThrough({ encoding: "utf8" });
  const view = await viewAfterwards({ stderr }, () =>
    Promise.reject(new RaftError({ code: "DT_RAFT_NO_LEADER", timeoutMs: 10, tried: 3 })),
  );
  expect(view).toBeNull();
  expect(stderr.read()).toMatch(/^dt: the change succeeded, but .*: DT_RAFT_NO_LEADER: [^\n]+\n$/u);
});
