import { expect, onTestFinished, test } from "vitest";
import { MqCommand } from "../src/command/numbers.ts";
import type { JoinResponse, SyncResponse } from "../src/group/classic-group.ts";
import { compactGeneration } from "../src/group/compact-generation.ts";
import { checkRequest } from "../src/group/group-check.ts";
import { subscribedTopics } from "../src/group/group-permissions.ts";
import {
  decodeJson,
  encodeJson,
  type GroupDescription,
  type Shares,
} from "../src/group/group-request.ts";
import { startMqCluster } from "./mq-cluster.ts";

async function start(partitions: number) {
  const cluster = await startMqCluster(1, [7]);
  onTestFinished(() => cluster.close());
  cluster.topics = [
    { name: "orders", groupIds: Array.from({ length: partitions }, () => 7), maxBatchBytes: 1024 },
  ];
  return <T>(command: number, request: object): Promise<T> =>
    cluster.client.call(command, cluster.coordinator, encodeJson, request, decodeJson<T>);
}

function classicMember(topics: readonly string[], memberId = "") {
  const names = topics.map((name) =>
    Buffer.concat([Buffer.from([0, name.length]), Buffer.from(name)]),
  );
  const head = Buffer.alloc(6);
  head.writeUInt32BE(topics.length, 2);
  const protocols = [["range", Buffer.concat([head, ...names]).toString("base64")]] as const;
  const times = { sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000 };
  return { memberId, instanceId: "", clientId: "", clientHost: "", ...times, protocols };
}

const TOPICS = Array.from({ length: 1000 }, (_, at) => `company.department.events.${1000 + at}`);

test("gives a classic group its assignments although its subscriptions exceed a log entry", async () => {
  const call = await start(1);
  const group = "large";
  const run = async (): Promise<string> => {
    for (let memberId = ""; ;) {
      const join = {
        ask: "join",
        group,
        protocolType: "consumer",
        member: classicMember(TOPICS, memberId),
        needsId: false,
      };
      const joined = await call<JoinResponse>(MqCommand.classic, join);
      const { generation, members } = joined;
      memberId = joined.memberId;
      if (members.length === 0 || members.length === 60) {
        const assignments = members.map(([id]) => [id, id]);
        const sync = { ask: "sync", group, memberId, generation, assignments };
        const { error, assignment } = await call<SyncResponse>(MqCommand.classic, sync);
        if (error !== 27) {
          return assignment;
        }
      }
    }
  };
  expect(new Set(await Promise.all(Array.from({ length: 60 }, run))).size).toBe(60);
});

test("keeps all subscribed topics of a compacted generation for permission checks", () => {
  const members = Array.from({ length: 20 }, (_, at) => ({
    ...classicMember([...TOPICS, `own-${at}`], `m${at}`),
    assignment: "",
  }));
  const full = {
    generation: 1,
    protocolType: "consumer",
    protocol: "range",
    leaderId: "m0",
    members,
  };
  const topicsOf = ({ members: all }: Parameters<typeof compactGeneration>[0]) =>
    new Set(all.flatMap((member) => subscribedTopics("consumer", member)));
  const compact = compactGeneration(full);
  expect(JSON.stringify(compact).length).toBeLessThan(60_000);
  expect(topicsOf(compact)).toEqual(topicsOf(full));
});

test("admits many members that join at once, and gives each partition one owner", async () => {
  const call = await start(200);
  const join = (_: unknown, at: number): Promise<Shares> => {
    const member = {
      memberId: `m${at}`,
      instanceId: "",
      clientId: "",
      topics: ["orders"],
      sessionTimeoutMs: 60_000,
    };
    return call(MqCommand.join, { group: "many", member });
  };
  await Promise.all(Array.from({ length: 100 }, join));
  const [found] = await call<GroupDescription[]>(MqCommand.describeGroup, { group: "many" });
  expect(found?.members).toHaveLength(100);
  expect(found?.members.flatMap(({ partitions }) => partitions)).toHaveLength(200);
});

test("rejects a request with too many JSON values, but not the largest commit", () => {
  const check = (message: object): boolean => {
    const body = Buffer.from(JSON.stringify({ group: "g", memberId: "", ...message }));
    return checkRequest("commit", body, 0, body.length) !== null;
  };
  const position = { offset: 1, metadata: "a,b", groupId: 2, leaderEpoch: 3, sentAs: -1 };
  expect(
    check({ positions: Array.from({ length: 10_000 }, (_, at) => [`t/${at}`, position]) }),
  ).toBe(true);
  expect(check({ positions: [], other: Array.from({ length: 200_000 }, () => []) })).toBe(false);
});
