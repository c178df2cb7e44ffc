import { KvClient, type KvChannel, type PutRequest } from "@dt/kv";
import { RaftError } from "@dt/raft";
import type { StoredNode } from "@dt/server/internal";
import { describe, expect, it } from "vitest";
import { CliExit } from "../../exit-code.ts";
import { describeFailure } from "../../failure.ts";
import { storeNodes } from "./import.ts";

/** One value fills a batch. */
const VALUE = "x".repeat(256 * 1024);
const PROGRESS = { advance: () => undefined, stop: () => undefined };

const noLeader = new RaftError({ code: "DT_RAFT_NO_LEADER", timeoutMs: 1, tried: 0 });
const unknown = new RaftError({ code: "DT_RAFT_OUTCOME_UNKNOWN", command: 37 });

type Outcome = "stored" | RaftError;

/** Returns the given results for successive attempts to store each key, and then repeats the last one. */
function treeThat(responses: Readonly<Record<string, readonly Outcome[]>>): KvClient {
  const attempts = new Map<string, number>();
  const channel: KvChannel = {
    async call<A, T>(_command: number, _groupId: number, _encode: unknown, argument: A) {
      const puts = argument as unknown as readonly PutRequest[];
      const { key = "" } = puts[0] ?? {};
      const attempt = attempts.get(key) ?? 0;
      attempts.set(key, attempt + 1);
      const script = responses[key] ?? ["stored"];
      const response = script[attempt] ?? script.at(-1);
      if (response instanceof RaftError) {
        throw response;
      }
      return puts.map(() => ({ isOk: true, revision: 1 })) as T;
    },
  };
  return new KvClient(channel, { groupId: 1 });
}

function failureOf(keys: readonly string[], tree: KvClient): Promise<unknown> {
  const nodes = keys.map((key): StoredNode => ({ kind: "value", key, value: VALUE }));
  return storeNodes(tree, nodes, PROGRESS).then(
    () => null,
    (error: unknown) => error,
  );
}

describe("a failed import", () => {
  it("fails with the error of the call if nothing was stored", async () => {
    const error = await failureOf(["a", "b"], treeThat({ a: [noLeader], b: [noLeader] }));
    expect(error).toBe(noLeader);
    expect(describeFailure(error).exitCode).toBe(CliExit.unavailable);
  });

  it("reports how many leaves were stored", async () => {
    const error = await failureOf(["a", "b", "c"], treeThat({ b: [noLeader] }));
    const { exitCode, text } = describeFailure(error);
    expect(error).toMatchObject({ code: "DT_CLI_IMPORT_BROKEN_OFF", cause: noLeader });
    expect(exitCode).toBe(CliExit.failed);
    expect(text).toMatch(/^DT_CLI_IMPORT_BROKEN_OFF: 2 of 3 leaves are stored: DT_RAFT_NO_LEADER/u);
  });

  it("reports that more leaves may be stored if a response was lost", async () => {
    const error = await failureOf(["a", "b", "c"], treeThat({ b: [noLeader], c: [unknown] }));
    const { exitCode, text } = describeFailure(error);
    expect(exitCode).toBe(CliExit.outcomeUnknown);
    expect(text).toContain("1 of 3 leaves are stored, and possibly more");
  });

  it("has an unknown outcome if any earlier attempt had one", async () => {
    const error = await failureOf(["a"], treeThat({ a: [unknown, noLeader] }));
    expect(error).toBe(unknown);
    expect(describeFailure(error).exitCode).toBe(CliExit.outcomeUnknown);
  });

  it("retries writes with an unknown outcome after a transient failure", async () => {
    const again = await failureOf(["a"], treeThat({ a: [unknown, unknown, "stored"] }));
    expect(again).toBeNull();
  });
});
