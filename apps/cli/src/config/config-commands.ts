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

/** Commands about settings that are edited first, and published together. */
export function registerConfigCommands(program: Command, context: CliContext): void {
  const config = program.command("config").description("edit, publish and take back settings");

  withAuthor(withConnectOptions(config.command("draft")))
    .description("change what the next release has, or print it")
    .addArgument(NAMESPACE)
    .argument("[changes...]", "as KEY=VALUE, such as db/host=10.0.0.5")
    .option("--file <key=file>", "take a value from a file, byte for byte", appendPair, {})
    .option("--delete <key>", "leave out a key, with everything below it", append, [])
    .option("--discard", "forget all that was changed since the last release", false)
    .addOption(outputOption())
    .action((namespace, changes, options) => changeDraft(context, namespace, changes, options));

  withConnectOptions(config.command("diff"))
    .description("print how two releases differ")
    .addArgument(NAMESPACE)
    .argument("[from]", "the number of a release; default: the one that the draft changes", version)
    .argument("[to]", "the number of a release, or draft", version, "draft")
    .addOption(outputOption())
    .action((namespace, from, to, options) => diffReleases(context, namespace, from, to, options));

  withTarget(withNote(withConnectOptions(config.command("publish"))))
    .description("make a release of the draft, for all instances or for some")
    .addArgument(NAMESPACE)
    .option("--from <path>", "release what this document has, or all documents of a directory")
    .option("--dry-run", "publish nothing, and show what would change", false)
    .action((namespace, options) => publishRelease(context, namespace, options));

  withNote(withConnectOptions(config.command("rollback")))
    .description("give all instances an earlier release")
    .addArgument(NAMESPACE)
    .argument("[release]", "its number; default: the one before", positiveInteger)
    .action((namespace, release, options) => rollBackRelease(context, namespace, release, options));

  withTarget(withNote(withConnectOptions(config.command("gray"))))
    .description("say which instances try a release, or give it to all")
    .addArgument(NAMESPACE)
    .argument("[release]", "its number; default: the one that is tried", positiveInteger)
    .option("--all", "all instances get it", false)
    .action((namespace, release, options) => assignCanary(context, namespace, release, options));

  withConnectOptions(config.command("history"))
    .description("print who has published what, the latest first")
    .addArgument(NAMESPACE)
    .option("--limit <n>", "print at most so many changes", positiveInteger, 100)
    .addOption(outputOption())
    .action((namespace, options) => showReleases(context, namespace, options));

  withConnectOptions(config.command("who"))
    .description("print which instance runs which release")
    .addArgument(NAMESPACE)
    .addOption(outputOption())
    .action((namespace, options) => showWho(context, namespace, options));
}

function withAuthor(command: Command): Command {
  return command.option("--author <name>", "who does it (default: the login, else the user here)");
}

function withNote(command: Command): Command {
  return withAuthor(command)
    .option("-m, --comment <text>", "why, for the history", "")
    .option("--yes", "without a question", false)
    .addOption(outputOption());
}

function withTarget(command: Command): Command {
  return command
    .option("--label <name=value>", "only instances with this label", appendPair, {})
    .option("--address <address>", "only the instance with this address", append, [])
    .option("--percent <n>", "only so many of a hundred instances", percent);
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
    throw new InvalidArgumentError("There is no = between two texts.");
  }
  return Object.fromEntries([
    ...Object.entries(pairs),
    [text.slice(0, at), text.slice(at + 1)],
  ]) as Readonly<Record<string, string>>;
}

function percent(text: string): number {
  const value = Number(text);
  if (!(value > 0 && value <= 100)) {
    throw new InvalidArgumentError("Not a number above 0, up to 100.");
  }
  return value;
}

function version(text: string): number | "draft" {
  return text === "draft" ? text : positiveInteger(text);
}
