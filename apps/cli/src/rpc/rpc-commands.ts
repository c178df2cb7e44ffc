import { Option, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { withSecurityOptions } from "../client/security-options.ts";
import { replay, type ReplayFlags } from "./replay.ts";
import { outputOption } from "../output.ts";
import { positiveInteger } from "../arguments.ts";

export function registerRpcCommands(program: Command, context: CliContext): void {
  const rpc = program.command("rpc").description("recorded traffic of rpc servers");

  withSecurityOptions(rpc.command("replay"))
    .description(
      "send the requests of a recording to a server and compare the answers; exits with 1 if they differ, with 2 if the recording is damaged",
    )
    .argument("[file]", "recording, as a TrafficRecorder of @dt/rpc writes it")
    .option("--topic <name>", "take the recording from this topic of a cluster instead")
    .option("--recording <name>", "which one of the topic; default: the newest")
    .option("--endpoints <addresses>", "host:port of some nodes of that cluster")
    .requiredOption("--endpoint <address>", "server to ask, host:port")
    .addOption(
      new Option("--speed <pace>", "at the pace of the recording, or as fast as possible")
        .choices(["recorded", "max"])
        .default("max"),
    )
    .option("--in-flight <n>", "calls under way at a time", positiveInteger, 1000)
    .option("--timeout <ms>", "of each call, milliseconds", positiveInteger, 10_000)
    .addOption(outputOption())
    .action((file: string | undefined, options: ReplayFlags) => replay(context, file, options));
}
