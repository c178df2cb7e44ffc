import { Command, Help, type Option } from "commander";
import { exitCodes } from "./exit-codes.ts";
import { capitalize, code, codeBlock, described, page, table } from "./markdown.ts";
import { importBuilt } from "./source.ts";

const HEADINGS = ["Argument", "Meaning"];
const EMPTY_DEFAULT = / \(default: (?:false|\[\]|\{\}|"")\)$/u;
/** A shorter description is repeated, because a link would be no quicker to read. */
const MIN_LINKED_LENGTH = 55;
const help = new Help();

export async function commandsPage(): Promise<string> {
  const { createProgram } = await importBuilt<{
    createProgram: (argv: string[], context: object) => Promise<Command>;
  }>("apps/cli/src/program.ts");
  const { withConnectOptions } = await importBuilt<{
    withConnectOptions: (command: Command) => Command;
  }>("apps/cli/src/client/connect.ts");
  const { USAGE } = await importBuilt<{ USAGE: string }>("apps/server/src/process/arguments.ts");
  const program = await createProgram([], { terminal: process });
  const connecting = withConnectOptions(new Command()).options.map(optionRow);
  return page("Command line reference", "the help texts in apps/cli/src", [
    // The table of exit codes replaces their summary.
    ...notesOf(program).map((text) => text.replace(/^Exit codes:[^.]*\.\s*/u, "")),
    subcommandTable(program),
    "## Connecting",
    table(["Option", "Meaning"], connecting),
    await exitCodes("CliExit", "apps/cli/src/exit-code.ts"),
    ...subcommandsOf(program).flatMap((command) => {
      switch (command.name()) {
        case "server": // It parses its own arguments.
          return ["## dt server", "See [Server configuration](server.md).", codeBlock(USAGE)];
        case "bench": // Its options are mostly for maintainers, and some defaults depend on the machine.
          return [
            "## dt bench",
            "`dt bench COMMAND --help` lists the options of each [benchmark](../../apps/bench/README.md).",
            subcommandTable(command, code),
          ];
        default:
          return commandSections(command, connecting);
      }
    }),
  ]);
}

/**
 * Describes a command and its subcommands. A link replaces the rows in `connecting`.
 * `isLinked` says that a parent's section has that link for all its commands. `firstUses` has the first command of each row so far.
 */
export function commandSections(
  command: Command,
  connecting: readonly string[][],
  isLinked = false,
  firstUses = new Map<string, Command>(),
): string[] {
  const path = pathOf(command);
  const options = command.options.filter(({ hidden }) => !hidden);
  const rows = [
    ...command.registeredArguments.map((each) => [
      code(each.name()),
      help.argumentDescription(each).replace(EMPTY_DEFAULT, ""),
    ]),
    ...options.map(optionRow),
  ];
  const own = rows.filter((row) => !connecting.some((each) => each.join() === row.join()));
  const connects = takesAll(command, connecting);
  const subject = subcommandsOf(command).length === 0 ? "It also takes" : "All these commands take";
  const required = options.filter(({ mandatory }) => mandatory).map(({ flags }) => flags);
  const usage = [...required, command.usage()].join(" ");
  return [
    `${path.split(" ").length > 2 ? "###" : "##"} ${path}`,
    `${capitalize(described(path, command.description()))}.`,
    subcommandTable(command) || (usage === "[options]" ? "" : codeBlock(`${path} ${usage}`)),
    ...command.aliases().map((alias) => `Alias: ${code(alias)}.`),
    table(
      HEADINGS,
      (connects ? own : rows).map((row) => linkRepeated(row, command, firstUses)),
    ),
    connects && !isLinked ? `${subject} the [connection options](#connecting).` : "",
    ...notesOf(command),
    ...subcommandsOf(command).flatMap((child) =>
      commandSections(child, connecting, connects, firstUses),
    ),
  ];
}

/** Replaces a long description that an earlier command has with a link to that command. */
function linkRepeated(row: string[], command: Command, firstUses: Map<string, Command>): string[] {
  const [name = "", description = ""] = row;
  const first = firstUses.get(row.join()) ?? command;
  firstUses.set(row.join(), first);
  return first === command || description.length < MIN_LINKED_LENGTH
    ? row
    : [name, `see ${link(pathOf(first), first.name())}`];
}

/** Whether the command, or each of its subcommands, has all the options in `rows`. */
function takesAll(command: Command, rows: readonly string[][]): boolean {
  const children = subcommandsOf(command);
  const own = new Set(help.visibleOptions(command).map((option) => optionRow(option).join()));
  return children.length > 0
    ? children.every((child) => takesAll(child, rows))
    : rows.every((row) => own.has(row.join()));
}

function optionRow(option: Option): string[] {
  const description = described(option.flags, option.description);
  const { argChoices = [] } = option;
  if (!argChoices.some((choice) => choice === option.defaultValue)) {
    return [code(option.flags), help.optionDescription(option).replace(EMPTY_DEFAULT, "")];
  }
  const choices = argChoices
    .map((choice) => `${code(choice)}${choice === option.defaultValue ? " (default)" : ""}`)
    .join(", ");
  // "output format" adds nothing to `--output <format>`.
  const isObvious = description.split(" ").every((word) => option.flags.includes(word));
  return [code(option.flags), isObvious ? choices : `${description}: ${choices}`];
}

function link(path: string, text = path): string {
  return `[${code(text)}](#${path.replaceAll(" ", "-")})`;
}

function subcommandTable(command: Command, format = link): string {
  const rows = subcommandsOf(command).map((child) => [
    format(pathOf(child)),
    capitalize(child.description().replace(/;.*/su, "")),
  ]);
  return table(["Command", "Purpose"], rows);
}

function subcommandsOf(command: Command): Command[] {
  return help.visibleCommands(command).filter((child) => child.name() !== "help");
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}

/** Returns the paragraphs that `addHelpText` appends to the help. Those with indented lines become code. */
function notesOf(command: Command): string[] {
  const written: string[] = [];
  command.configureOutput({ writeOut: (text) => void written.push(text) }).outputHelp();
  return written
    .slice(1)
    .flatMap((text) => text.replaceAll(/^\n+|\n+$/gu, "").split("\n\n"))
    .map((text) => (/^ {2}/mu.test(text) ? codeBlock(text) : text));
}
