import { constants } from "node:os";
import { RELEASE_FORMATS, VARIABLE_PREFIX } from "@dt/server/internal";
import { Argument, InvalidArgumentError, Option, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { withConnectOptions } from "../client/connect.ts";
import { outputOption } from "../output.ts";
import { assignCanary, rollBackRelease } from "./assign-commands.ts";
import { diffReleases } from "./diff-command.ts";
import { changeDraft } from "./draft-command.ts";
import { execWithRelease } from "./exec-command.ts";
import { exportRelease } from "./export-command.ts";
import { showReleases, showWho } from "./show-commands.ts";
import { publishRelease } from "./publish-command.ts";
import { deleteNamespace, showNamespaces, showValues } from "./namespace-commands.ts";
import { changeSchema, changeSecrets } from "./policy-commands.ts";
import { promoteRelease } from "./promote-command.ts";
import { parsePause } from "../amount.ts";
import { positiveInteger, appendPair } from "../arguments.ts";
import { GRACE_MS } from "../running-command.ts";
import { SOURCE_FORMATS } from "../tree/source-format.ts";

const NAMESPACE = new Argument("<namespace>", "the settings of one application, such as app/web");
const REVEAL = new Option("--reveal", "show secret values").default(false);
const WAIT_MS = 60_000;
const RELOAD_MS = 30_000;
const MIN_UPTIME_MS = 1000;

/** Registers the commands for settings that are edited as a draft and published together. */
export function registerConfigCommands(program: Command, context: CliContext): void {
  const config = program
    .command("config")
    .description("edit, publish and roll back configuration releases");

  withConnectOptions(config.command("list"))
    .description("list the namespaces with their releases")
    .argument("[prefix]", "only this namespace and those below it", "")
    .addOption(outputOption())
    .action((prefix, options) => showNamespaces(context, prefix, options));

  withConnectOptions(config.command("get"))
    .description("print the values of a release")
    .addArgument(NAMESPACE)
    .argument("[key]", "only this value, or the values below this key", "")
    .option(
      "--release <n>",
      "release number, or draft; default: the release outside any canary",
      version,
    )
    .addOption(REVEAL)
    .addOption(outputOption())
    .action((namespace, key, options) => showValues(context, namespace, key, options));

  withDelivery(withConnectOptions(config.command("export")))
    .description("print a release or write it to a file, once or on every change")
    .addArgument(NAMESPACE)
    .argument("[reload...]", "with --watch: a command to run after the file changes, after --")
    .option("--watch", "keep the file at --out up to date")
    .addOption(timeOption("--reload-timeout", "time limit of the reload command", RELOAD_MS))
    .addOption(
      new Option("--release <n>", "release number; default: the release outside any canary")
        .argParser(positiveInteger)
        .conflicts(["watch", "id", "label", "address"]),
    )
    .addOption(REVEAL)
    .action((namespace, reload, options) => exportRelease(context, namespace, reload, options));

  withDelivery(withConnectOptions(config.command("exec")))
    .description(
      "run a command with the settings as environment variables, and restart it on a release",
    )
    .addArgument(NAMESPACE)
    .argument("[command...]", "the command and its arguments, after --")
    .option("--signal <name>", "send this signal, such as HUP, instead of restarting", signalName)
    .addOption(timeOption("--kill-timeout", "time from SIGTERM to SIGKILL in a restart", GRACE_MS))
    .addOption(
      timeOption(
        "--min-uptime",
        "reject a release if the restarted command fails within this time",
        MIN_UPTIME_MS,
      ),
    )
    .action((namespace, command, options) => execWithRelease(context, namespace, command, options));

  withAuthor(withConnectOptions(config.command("draft")))
    .description("edit or print the draft of the next release")
    .addArgument(NAMESPACE)
    .argument("[changes...]", "KEY=VALUE, such as db/host=10.0.0.5")
    .option("--file <key=file>", "read a value from a file, byte for byte", appendPair, {})
    .option("--delete <key>", "delete a key and everything below it", append, [])
    .option("--discard", "discard all changes since the last release", false)
    .addOption(REVEAL)
    .addOption(outputOption())
    .action((namespace, changes, options) => changeDraft(context, namespace, changes, options));

  withConnectOptions(config.command("diff"))
    .description("show the differences between two releases")
    .addArgument(NAMESPACE)
    .argument("[from]", "release number; default: the release that the draft is based on", version)
    .argument("[to]", "release number, or draft", version, "draft")
    .addOption(REVEAL)
    .addOption(outputOption())
    .action((namespace, from, to, options) => diffReleases(context, namespace, from, to, options));

  withTarget(withNote(withConnectOptions(config.command("publish"))))
    .description("publish the draft as a release, to all instances or to some")
    .addArgument(NAMESPACE)
    .option("--from <path>", "publish this document, or all documents in this directory")
    .addOption(
      new Option("--format <format>", "format of the documents; default: by file name").choices(
        SOURCE_FORMATS,
      ),
    )
    .option(
      "--key-separator <text>",
      "split the names in .properties and .env files at this text",
      nonEmpty,
    )
    .option("--include-hidden", "also read the hidden env files of a directory, such as .env")
    .option("--normalize-numbers", "store numbers in their shortest form, such as 1.1 for 1.10")
    .action((namespace, options) => publishRelease(context, namespace, options));

  withTarget(withNote(withConnectOptions(config.command("promote"))))
    .description("publish the release of one namespace in another")
    .argument("<from>", "the source namespace, such as staging/web")
    .argument("<to>", "the target namespace, such as prod/web")
    .option(
      "--release <n>",
      "release of the source; default: the release outside any canary",
      positiveInteger,
    )
    .option("--keep <key>", "keep the target's values at and below this key", append, [])
    .action((from, to, options) => promoteRelease(context, from, to, options));

  withNote(withConnectOptions(config.command("rollback")))
    .description("roll all instances back to an earlier release")
    .addArgument(NAMESPACE)
    .argument("[release]", "release number; default: the previous release", positiveInteger)
    .action((namespace, release, options) => rollBackRelease(context, namespace, release, options));

  withTarget(withNote(withConnectOptions(config.command("canary"))))
    .description("give a canary release to more instances, or promote it to all")
    .addArgument(NAMESPACE)
    .argument("[release]", "release number; default: the current canary release", positiveInteger)
    .option("--replace", "take the release from instances that these selectors do not match", false)
    .option("--all", "promote the release to all instances", false)
    .action((namespace, release, options) => assignCanary(context, namespace, release, options));

  withTarget(withNote(withConnectOptions(config.command("gray"))))
    .description("like canary --replace: give a canary release to exactly these instances")
    .addArgument(NAMESPACE)
    .argument("[release]", "release number; default: the current canary release", positiveInteger)
    .addOption(new Option("--replace").hideHelp())
    .option("--no-replace", "keep the release on the instances that have it, as canary does")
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

  withConnectOptions(config.command("secret"))
    .description("mark keys as secret, so that their values are masked; without keys, list them")
    .addArgument(NAMESPACE)
    .argument("[keys...]", "each key includes everything below it")
    .option("--remove", "unmark the keys", false)
    .addOption(outputOption())
    .action((namespace, keys, options) => changeSecrets(context, namespace, keys, options));

  withConnectOptions(config.command("schema"))
    .description("set the JSON Schema that releases must satisfy; without a file, print it")
    .addArgument(NAMESPACE)
    .argument("[file]", "a JSON or YAML file; - for stdin")
    .option("--remove", "remove the schema", false)
    .addOption(outputOption())
    .action((namespace, file, options) => changeSchema(context, namespace, file, options));

  withConnectOptions(config.command("delete"))
    .description("delete a namespace with its releases, draft and history")
    .addArgument(NAMESPACE)
    .option("--yes", "skip the confirmation", false)
    .addOption(outputOption())
    .action((namespace, options) => deleteNamespace(context, namespace, options));
}

/** Adds the options of the commands that deliver a release to an application. */
function withDelivery(command: Command): Command {
  return command
    .option("--out <file>", "write the release to this file, atomically")
    .addOption(
      new Option(
        "--format <format>",
        "default: by the name of the file, or yaml without one",
      ).choices(RELEASE_FORMATS),
    )
    .addOption(
      new Option("--mode <octal>", "permissions of the file")
        .argParser(fileMode)
        .default(0o600, "600"),
    )
    .option(
      "--prefix <text>",
      "start each variable name with this, such as APP_",
      variablePrefix,
      "",
    )
    .option("--id <id>", "id of this instance; default: the host name", nonEmpty)
    .option("--label <name=value>", "a label of this instance", appendPair, {})
    .option(
      "--address <address>",
      "an address of this instance, instead of the machine's",
      append,
      [],
    )
    .option(
      "--cache <file>",
      "local copy for starting during an outage; default: in ~/.local/state/dt",
      nonEmpty,
    )
    .option("--no-cache", "keep no local copy");
}

function timeOption(name: string, description: string, defaultMs: number): Option {
  return new Option(`${name} <time>`, description)
    .argParser(parsePause)
    .default(defaultMs, `${defaultMs / 1000}s`);
}

function withAuthor(command: Command): Command {
  return command.option(
    "--author <name>",
    "author of the change (default: the local user); with a login, recorded beside the login name",
  );
}

function withNote(command: Command): Command {
  return withAuthor(command)
    .option("-m, --comment <text>", "comment to record in the history", "")
    .option("--yes", "skip the confirmation", false)
    .option("--dry-run", "show what would change, and change nothing", false)
    .option("--wait", "wait until the instances run the release; fail if one rejects it", false)
    .addOption(
      new Option("--wait-timeout <time>", "wait, but at most this long")
        .argParser(parsePause)
        .default(WAIT_MS, "1m")
        .implies({ wait: true }),
    )
    .addOption(REVEAL)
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

function nonEmpty(text: string): string {
  if (text === "") {
    throw new InvalidArgumentError("Expected at least one character.");
  }
  return text;
}

function fileMode(text: string): number {
  if (!/^0?[0-7]{3}$/u.test(text)) {
    throw new InvalidArgumentError("Expected three octal digits, such as 640.");
  }
  return Number.parseInt(text, 8);
}

function variablePrefix(text: string): string {
  if (!VARIABLE_PREFIX.test(text)) {
    throw new InvalidArgumentError("Expected the start of a variable name, such as APP_.");
  }
  return text;
}

function signalName(text: string): string {
  const name = text.toUpperCase().replace(/^(?:SIG)?/u, "SIG");
  if (!(name in constants.signals)) {
    throw new InvalidArgumentError("Expected the name of a signal, such as HUP.");
  }
  return name;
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
