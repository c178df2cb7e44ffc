import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { GO_ENV, NEEDS_LINUX } from "@dt/test-kit";
import { expect, test } from "vitest";
import { footprintLoad, kafkaLoad, tailLoad } from "../src/loads/queue-loads.ts";
import { roundsLoad } from "../src/loads/rounds-load.ts";
import { connectionsLoad, etcdLoad, groupsLoad } from "../src/loads/store-loads.ts";

Object.assign(process.env, GO_ENV);

const OPTIONS = {
  nodes: 1,
  inFlight: 10,
  seconds: 1,
  valueSize: 256,
  directory: tmpdir(),
  nodeFlags: [],
  partitions: 3,
  groups: 3,
  op: "update",
};

test.for([
  ["connections", connectionsLoad, "/"],
  ["Redis", connectionsLoad, "/usr/bin/redis-server"],
  ["groups", groupsLoad, "/"],
  ["tail", tailLoad, "/"],
  ["rounds", roundsLoad, "/"],
  ["JetStream", roundsLoad, "/usr/sbin/nats-server"],
  ["footprint", footprintLoad, "/"],
  ["kafka", kafkaLoad, "/usr/include/librdkafka"],
  ["etcd", etcdLoad, "/usr/share/gocode/src/go.etcd.io/etcd/clientv3"],
] as const)(
  "the %s load completes operations without errors",
  { timeout: 300_000 },
  async ([name, load, library], { skip }) => {
    skip(!existsSync(library), `needs ${library}`);
    // librdkafka can take a second to get its producer id.
    const { opsPerSec, errors } = await load({
      ...OPTIONS,
      seconds: name === "kafka" ? 3 : 1,
      peer: name === "Redis" || name === "JetStream",
    });
    expect(errors).toBe(0);
    expect(opsPerSec).toBeGreaterThan(0);
  },
);

test(
  "a round on three nodes counts at least two appends and their responses",
  NEEDS_LINUX,
  async () => {
    const { extra } = await roundsLoad({ ...OPTIONS, nodes: 3, partitions: 20, counts: true });
    expect(extra["raftMessages"]).toBeGreaterThan(2);
    expect(extra["coreSteps"]).toBeGreaterThan(Number(extra["raftMessages"]));
  },
);
