import { setImmediate as nextTurn } from "node:timers/promises";
import { RaftError } from "@dt/raft";
import { expect, it } from "vitest";
import type { KafkaHost } from "../kafka-host.ts";
import { ErrorCode } from "../protocol/error-code.ts";
import type { Caller } from "./handler.ts";
import { produce } from "./produce.ts";

const NOT_STORED = new RaftError({ code: "DT_RAFT_NOT_READY" });

/** One connection to a node whose attempts to store a batch are settled by the test. */
function connect() {
  const state = { isLeader: true };
  const attempts = new Map<string, PromiseWithResolvers<number>>();
  const attempt = (route: string, batch: Buffer): Promise<number> => {
    const outcome = Promise.withResolvers<number>();
    attempts.set(`${route} ${batch[0]}`, outcome);
    return outcome.promise;
  };
  const host = {
    access: { allows: () => true },
    topics: { find: () => ({ groupIds: [7] }) },
    partitions: {
      produce: (_: number, batch: Buffer) => (state.isLeader ? attempt("local", batch) : null),
      startOffset: () => 0,
    },
    channel: { call: (...given: unknown[]) => attempt("forwarded", given[3] as Buffer) },
  } as unknown as KafkaHost;
  const caller = { writers: new Map(), client: { failedSequences: new Map() } } as Caller;
  const send = async (id: number): Promise<number | undefined> => {
    const topics = [{ name: "orders", partitions: [{ index: 0, records: Buffer.alloc(70, id) }] }];
    const response = (await produce(host, { acks: -1, timeoutMs: 60_000, topics }, caller)) as {
      responses: { partitions: { errorCode: number }[] }[];
    };
    return response.responses[0]?.partitions[0]?.errorCode;
  };
  /** Settles an attempt, and returns the attempts that have started since. */
  const settle = async (name: string, error: Error | null = null): Promise<string[]> => {
    const { size } = attempts;
    attempts.get(name)?.[error === null ? "resolve" : "reject"](error as never);
    await nextTurn();
    return [...attempts.keys()].slice(size);
  };
  return { state, attempts, caller, send, settle };
}

it("reports a failed batch instead of retrying it after a later one", async () => {
  const { send, settle } = connect();
  const codes = [send(1), send(2)];
  expect(await settle("local 1", NOT_STORED)).toEqual([]);
  expect(await settle("local 2")).toEqual([]);
  expect(await Promise.all(codes)).toEqual([ErrorCode.requestTimedOut, ErrorCode.none]);
});

it("forwards failed batches in order when leadership has moved", async () => {
  const { state, caller, send, settle } = connect();
  const codes = [send(1), send(2)];
  state.isLeader = false;
  codes.push(send(3));
  expect(await settle("local 2", NOT_STORED)).toEqual([]);
  expect(await settle("local 1", NOT_STORED)).toEqual(["forwarded 1"]);
  expect(await settle("forwarded 1")).toEqual(["forwarded 2"]);
  expect(await settle("forwarded 2")).toEqual(["forwarded 3"]);
  await settle("forwarded 3");
  expect(await Promise.all(codes)).toEqual([0, 0, 0]);
  expect(caller.writers.size).toBe(0);
});

it("keeps local batches after a forwarded one when the node becomes the leader", async () => {
  const { state, attempts, send, settle } = connect();
  state.isLeader = false;
  const codes = [send(1)];
  state.isLeader = true;
  codes.push(send(2), send(3));
  expect([...attempts.keys()]).toEqual(["forwarded 1"]);
  expect(await settle("forwarded 1")).toEqual(["local 2", "local 3"]);
  await Promise.all([settle("local 2"), settle("local 3")]);
  expect(await Promise.all(codes)).toEqual([0, 0, 0]);
});
