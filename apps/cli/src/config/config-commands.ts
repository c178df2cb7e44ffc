import { Argument, InvalidArgumentError, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { withConnectOptions } from "../client/connect.ts";
import { outputOption } from "../output.ts";
import { assignCanary, rollBackRelease } from "./assign-commands.ts";
import { diffReleases } from "./diff-command.ts";
import { changeDraft } from "./draft-command.ts";
import { showReleases, showWho } from "./show-commands.ts";
import { publishRelease } from "./publish-command.ts";
import { positiveInteger } from "../arguments.ts";

const NAMESPACE = new Argument("<namespace>", "the settings of one application, such as app/web");

/** Registers the commands for settings that are edited as a draft and published together. */
export function registerConfigCommands(program: Command, context: CliContext): void {
  const config = program
    .command("config")
    .description("edit, publish and roll back configuration releases");

  withAuthor(withConnectOptions(config.command("draft")))
    .description("edit or print the draft of the next release")
    .addArgument(NAMESPACE)
    .argument("[changes...]", "KEY=VALUE, such as db/host=10.0.0.5")
    .option("--file <key=file>", "read a value from a file, byte for byte", appendPair, {})
    .option("--delete <key>", "delete a key and everything below it", append, [])
    .option("--discard", "discard all changes since the last release", false)
    .addOption(outputOption())
    .action((namespace, changes, options) => changeDraft(context, namespace, changes, options));

  withConnectOptions(config.command("diff"))
    .description("show the differences between two releases")
    .addArgument(NAMESPACE)
    .argument("[from]", "release number; default: the release that the draft is based on", version)
    .argument("[to]", "release number, or draft", version, "draft")
    .addOption(outputOption())
    .action((namespace, from, to, options) => diffReleases(context, namespace, from, to, options));

  withTarget(withNote(withConnectOptions(config.command("publish"))))
    .description("publish the draft as a release, to all instances or to some")
    .addArgument(NAMESPACE)
    .option("--from <path>", "publish this document, or all documents in this directory")
    .option("--dry-run", "show what would change without publishing", false)
    .action((namespace, options) => publishRelease(context, namespace, options));

  withNote(withConnectOptions(config.command("rollback")))
    .description("roll all instances back to an earlier release")
    .addArgument(NAMESPACE)
    .argument("[release]", "release number; default: the previous release", positiveInteger)
    .action((namespace, release, options) => rollBackRelease(context, namespace, release, options));

  withTarget(withNote(withConnectOptions(config.command("canary").alias("gray"))))
    .description("give a canary release to more instances, or promote it to all")
    .addArgument(NAMESPACE)
    .argument("[release]", "release number; default: the current canary release", positiveInteger)
    .option("--replace", "take the release from instances that these selectors do not match", false)
    .option("--all", "promote the release to all instances", false)
    .action((namespace, release, options) => assignCanary(context, namespace, release, options));

  withConnectOptions(config.command("history"))
    .description("show who published what, newest first")
    .addArgument(NAMESPACE)
    .option("--limit <n>", "maximum number of changes to show", positiveInteger, 100)
    .addOption(outputOption())
    .action((namespace, options) => showReleases(context, namespace, options));

  withConnectOptions(config.command("who"))
    .description("show which release each instance runs")
    .addArgument(NAMESPACE)
    .addOption(outputOption())
    .action((namespace, options) => showWho(context, namespace, options));
}

function withAuthor(command: Command): Command {
  return command.option(
    "--author <name>",
    "author of the change (default: the login name, or the local user)",
  );
}

function withNote(command: Command): Command {
  return withAuthor(command)
    .option("-m, --comment <text>", "comment to record in the history", "")
    .option("--yes", "skip the confirmation", false)
    .addOption(outputOption());
}

function withTarget(command: Command): Command {
  return command
    .option("--label <name=value>", "only instances with this label", appendPair, {})
    .option("--address <address>", "only the instance with this address", append, [])
    .option("--percent <n>", "only this percentage of the instances", percent);
}

function append(text: string, texts: readonly string[]): string[] {
  return [...texts, text];
}

function appendPair(
  text: string,
  pairs: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const at = text.indexOf("=");
  if (at < 1) {
    throw new InvalidArgumentError("Expected name=value.");
  }
  return Object.fromEntries([
    ...Object.entries(pairs),
    [text.slice(0, at), text.slice(at + 1)],
  ]) as Readonly<Record<string, string>>;
}

function percent(text: string): number {
  const value = Number(text);
  if (!(value > 0 && value <= 100)) {
    throw new InvalidArgumentError("Expected a number above 0 and at most 100.");
  }
  return value;
}

function version(text: string): number | "draft" {
  return text === "draft" ? text : positiveInteger(text);
}
