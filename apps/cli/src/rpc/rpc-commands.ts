import { Option, type Command } from "commander";
import { parseTimeout } from "../amount.ts";
import type { CliContext } from "../cli-context.ts";
import { withSecurityOptions } from "../client/security-options.ts";
import { replay, type ReplayFlags } from "./replay.ts";
import { outputOption } from "../output.ts";
import { positiveInteger } from "../arguments.ts";

export function registerRpcCommands(program: Command, context: CliContext): void {
  const rpc = program.command("rpc").description("replay recorded RPC traffic");

  withSecurityOptions(rpc.command("replay"))
    .description(
      "send recorded requests to a server and compare the responses; exits with 1 if they differ, and with 2 if the recording is corrupt",
    )
    .argument("[file]", "recording written by a TrafficRecorder of dt/rpc")
    .option("--topic <name>", "read the recording from this topic instead of a file")
    .option("--recording <name>", "name of the recording in the topic; default: the newest")
    .option("--endpoints <addresses>", "host:port of some nodes of the topic's cluster")
    .requiredOption("--endpoint <address>", "host:port of the server to send the requests to")
    .addOption(
      new Option("--speed <pace>", "replay at the recorded pace or as fast as possible")
        .choices(["recorded", "max"])
        .default("max"),
    )
    .option("--in-flight <n>", "maximum number of calls in flight", positiveInteger, 1000)
    .option(
      "--timeout <time>",
      "timeout of each call, such as 5s, or in milliseconds",
      parseTimeout,
      10_000,
    )
    .addOption(outputOption())
    .action((file: string | undefined, options: ReplayFlags) => replay(context, file, options));
}
