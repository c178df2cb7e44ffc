import assert from "node:assert/strict";
import { STEADY, TIMEOUT_MS, until, type Timing } from "@dt/test-kit";
import { onTestFinished } from "vitest";
import {
  failRequest,
  MemoryLog,
  RaftAdmin,
  RaftClient,
  RaftServer,
  type EntryCursor,
  type Member,
  type RaftGroup,
  type StateMachine,
} from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";

export const GROUP = 1;
const WRITE = 256;
const READ = 257;

/** A counter. Each write returns the new count. */
class Counter implements StateMachine<number> {
  count = 0;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      results.push(++this.count);
    }
  }
}

export interface TestMember {
  readonly member: Member;
  readonly server: RaftServer;
  readonly group: RaftGroup<number>;
  readonly counter: Counter;
}

/** Servers on real sockets. Some are initial members, and the others wait to be added. */
export class MemberCluster {
  readonly all: TestMember[] = [];
  readonly client: RaftClient;
  readonly admin: RaftAdmin;

  private constructor(endpoints: readonly Member[]) {
    this.client = new RaftClient({ endpoints, refreshMs: 50, timeoutMs: TIMEOUT_MS });
    this.admin = new RaftAdmin(this.client, GROUP);
  }

  static async start(voters: number, others = 0, timing = STEADY): Promise<MemberCluster> {
    const ports = await freePorts(voters + others);
    const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
    const first = members.slice(0, voters);
    const cluster = new MemberCluster(first);
    onTestFinished(() => cluster.close());
    for (const member of members) {
      await cluster.#add(member, first.includes(member) ? first : [], timing);
    }
    return cluster;
  }

  /** The members with these ids, as a target. */
  members(...ids: readonly number[]): Member[] {
    return ids.map((id) => this.node(id).member);
  }

  node(id: number): TestMember {
    const found = this.all.find(({ member }) => member.nodeId === id);
    assert.ok(found);
    return found;
  }

  leader(): Promise<TestMember> {
    const leads = ({ group }: TestMember): boolean =>
      group.stopped === null && group.status().role === "leader";
    return until("a leader", () => this.all.find(leads));
  }

  write(): Promise<number> {
    return this.client.call(WRITE, GROUP, encodeNothing, null, decodeNumber);
  }

  /** A linearizable read at any member. */
  readAnywhere(): Promise<number> {
    const options = { anyMember: true, idempotent: true };
    return this.client.call(READ, GROUP, encodeNothing, null, decodeNumber, options);
  }

  async close(): Promise<void> {
    await this.client.close();
    await Promise.all(this.all.map(({ server }) => server.close(0)));
  }

  async #add(member: Member, members: readonly Member[], timing: Timing): Promise<void> {
    const server = new RaftServer({
      clusterId: "members",
      nodeId: member.nodeId,
      members,
      listen: { host: member.host, port: member.port },
    });
    const counter = new Counter();
    const group = await server.addGroup<number>({
      groupId: GROUP,
      stateMachine: counter,
      log: new MemoryLog(),
      options: timing,
      // The last initial member starts when the others are listening.
      firstLeader: members.at(-1)?.nodeId,
    });
    server
      .commands(GROUP)
      .on(WRITE, (request, body, start, end) => {
        group.propose(0, body, start, end, {
          succeed: (value) => request.reply((writer, v: number) => writer.u32(v), value),
          fail: (error) => failRequest(request, error),
        });
      })
      .on(READ, (request) => {
        group.read(
          {
            ready: () => request.reply((writer, v: number) => writer.u32(v), counter.count),
            fail: (error) => failRequest(request, error),
          },
          true,
        );
      });
    await server.listen();
    this.all.push({ member, server, group, counter });
  }
}

/** Writes sequentially until it is stopped or a write fails. Records failures. */
export class Writer {
  readonly failures: unknown[] = [];
  acknowledged = 0;
  #isStopped = false;
  readonly #done: Promise<void>;

  constructor(cluster: MemberCluster, count = 8) {
    const lanes = Array.from({ length: count }, () => this.#run(cluster));
    this.#done = Promise.all(lanes).then(() => undefined);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #run(cluster: MemberCluster): Promise<void> {
    while (!this.#isStopped) {
      try {
        await cluster.write();
        this.acknowledged++;
      } catch (error) {
        // A closed client rejects immediately, so continuing would spin forever.
        this.failures.push(error);
        return;
      }
    }
  }
}

function encodeNothing(): void {
  // A command without arguments.
}

function decodeNumber(body: Buffer, start: number): number {
  return body.readUInt32BE(start);
}
