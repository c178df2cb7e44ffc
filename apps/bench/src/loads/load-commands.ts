import { Command, Option } from "commander";
import { common, type Workload } from "../harness/workload.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { requireInstalled } from "../peers/peer-servers.ts";
import { REDIS_PROGRAM } from "../peers/redis-target.ts";
import type { LoadOptions, LoadResult } from "./load.ts";
import { footprintLoad, kafkaLoad, tailLoad } from "./queue-loads.ts";
import { roundsLoad } from "./rounds-load.ts";
import { connectionsLoad, etcdLoad, groupsLoad } from "./store-loads.ts";

export function loadCommand(): Command {
  const partitions = ["--partitions <n>", "number of partitions"] as const;
  const command = new Command("load").description(
    "benchmark many connections, many groups and other systems' clients",
  );
  for (const load of [
    withLoad(
      common("connections", "one put in flight on each connection", 100),
      connectionsLoad,
      REDIS_PROGRAM,
    ).addOption(
      new Option("--peer", "start one Redis server instead of dt")
        .default(false)
        .implies({ nodes: 1 }),
    ),
    withLoad(common("groups", "many trees, with 10 % reads", 1000), groupsLoad).count(
      "--groups <n>",
      "number of trees",
      100,
    ),
    withLoad(
      common("tail", "many partitions, from the send to a tailing consumer", 2000),
      tailLoad,
    ).count(...partitions, 100),
    withLoad(
      common(
        "rounds",
        "one raft round for each message; serverUs is the servers' CPU time for it",
        "one per partition, always",
      ),
      roundsLoad,
      "nats-server",
    )
      .count(...partitions, 100)
      .option(
        "--counts",
        "also count the servers' work for a round, which slows them; needs Linux and Node 26",
        false,
      )
      .option(
        "--peer",
        "start NATS JetStream instead of dt, with one stream for each partition",
        false,
      ),
    withLoad(
      common("footprint", "disk space of slowly written partitions", "one per partition, always"),
      footprintLoad,
    ).count(...partitions, 200),
    withLoad(
      common(
        "kafka",
        "a keyed, idempotent librdkafka producer; needs cc and librdkafka-dev",
        20_000,
      ),
      kafkaLoad,
    ).count(...partitions, 100),
    withLoad(
      common("etcd", "etcd's Go client; needs Debian's golang-go and golang-etcd-server-dev", 200),
      etcdLoad,
      "etcd",
    )
      .choice("--op <op>", "update compares and puts; list reads 100 keys", [
        "put",
        "get",
        "update",
        "list",
      ])
      .option("--peer", "start etcd instead of dt", false),
  ]) {
    command.addCommand(load);
  }
  return command;
}

/** Adds the options that all loads have. The caller adds the others that `run` takes. */
function withLoad(
  command: Workload,
  run: (options: never) => Promise<LoadResult>,
  peer?: string,
): Workload {
  return command
    .count("--nodes <n>", "number of server processes to start", 3)
    .valueSize()
    .option("--servers <commit>", "run the servers of another commit")
    .runs(async (options: LoadOptions & { readonly peer?: boolean; readonly output: string }) => {
      if (options.peer === true && peer !== undefined) {
        requireInstalled(peer);
      }
      const { output: _output, directory: _directory, nodeFlags: _nodeFlags, ...config } = options;
      const result = await run(options as never);
      return {
        workload: `load ${command.name()}`,
        config,
        ...result,
        environment: describeEnvironment("fsync"),
      };
    });
}
