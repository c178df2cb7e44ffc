import assert from "node:assert/strict";
import { Status, type IncomingRequest } from "@dt/rpc";
import { QUICK, until } from "@dt/test-kit";
import { onTestFinished } from "vitest";
import {
  MemoryLog,
  RaftClient,
  RaftServer,
  failRequest,
  type EntryCursor,
  type RaftClientOptions,
  type RaftGroup,
  type StateMachine,
} from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";

export const WRITE = 256;
export const STALL = 257;
export const REJECT = 258;

export class Counter implements StateMachine<number> {
  #count = 0;
  isBroken = false;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      if (this.isBroken) {
        throw new Error("this machine is broken");
      }
      results.push(++this.#count);
    }
  }
}

export interface Node {
  readonly server: RaftServer;
  readonly group: RaftGroup<number>;
  readonly counter: Counter;
  /** STALL requests, which get no response. */
  readonly stalled: IncomingRequest[];
}

export function encodeNothing(): void {
  // A command without arguments.
}

export function decodeNumber(body: Buffer, start: number): number {
  return body.readUInt32BE(start);
}

export async function startNodes(count: number): Promise<Node[]> {
  const ports = await freePorts(count);
  const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
  return Promise.all(
    members.map(async ({ nodeId }) => {
      const server = new RaftServer({ clusterId: "test", nodeId, members });
      onTestFinished(() => server.close(0));
      const stalled: IncomingRequest[] = [];
      const counter = new Counter();
      const group = await server.addGroup({
        groupId: 1,
        stateMachine: counter,
        log: new MemoryLog(),
        options: { ...QUICK, leaseReads: true },
        firstLeader: count,
      });
      server
        .commands(1)
        .on(WRITE, (request, body, start, end) => {
          group.propose(0, body, start, end, {
            succeed: (value) => request.reply((writer, v: number) => writer.u32(v), value),
            fail: (error) => failRequest(request, error),
          });
        })
        .on(STALL, (request) => {
          stalled.push(request);
        })
        .on(REJECT, (request) => request.fail(Status.denied, "TEST_REFUSED", "no"));
      await server.listen();
      return { server, group, counter, stalled };
    }),
  );
}

export function clientOf(
  nodes: readonly Node[],
  options: Partial<RaftClientOptions> = {},
): RaftClient {
  const endpoints = nodes.map(({ server, group }) => {
    const own = group.status().nodeId;
    return server.members.find((member) => member.nodeId === own) ?? { host: "", port: 0 };
  });
  const client = new RaftClient({ endpoints, ...options });
  onTestFinished(() => client.close());
  return client;
}

export async function leaderOf(nodes: readonly Node[]): Promise<Node> {
  await until(() => nodes.some(({ group }) => group.canReadNow()));
  const leader = nodes.find(({ group }) => group.canReadNow());
  assert.ok(leader);
  return leader;
}
