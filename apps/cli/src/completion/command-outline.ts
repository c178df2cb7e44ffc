import type { Command, Option } from "commander";

/** The completion data of one command. */
export interface CommandOutline {
  /** The full command, such as `dt kv put`. */
  readonly path: string;
  readonly commands: readonly { readonly name: string; readonly description: string }[];
  readonly options: readonly OptionOutline[];
  /** One of its arguments names a file or a directory. */
  readonly takesFiles: boolean;
}

export interface OptionOutline {
  /** The short and long flags, such as `-o` and `--output`. */
  readonly flags: readonly string[];
  readonly description: string;
  readonly value: "none" | "text" | "file" | readonly string[];
}

const FILE = /^(?:file|dir|directory)$/u;

/** Lists a command and all its subcommands, parents first. */
export function outline(command: Command, path: string): CommandOutline[] {
  const help = command.createHelp();
  const children = help.visibleCommands(command);
  const ownPath = path === "" ? command.name() : `${path} ${command.name()}`;
  return [
    {
      path: ownPath,
      commands: children.map((child) => ({
        name: child.name(),
        description: firstClause(child.description()),
      })),
      options: help.visibleOptions(command).map(outlineOption),
      takesFiles: command.registeredArguments.some(
        (argument) => FILE.test(argument.name()) && command.name() !== "list",
      ),
    },
    ...children
      .filter((child) => child.name() !== "help")
      .flatMap((child) => outline(child, ownPath)),
  ];
}

function outlineOption(option: Option): OptionOutline {
  return {
    flags: [option.short, option.long].filter((flag) => flag !== undefined),
    description: firstClause(option.description),
    value: valueOf(option),
  };
}

function valueOf({ required, optional, argChoices, flags }: Option): OptionOutline["value"] {
  if (!required && !optional) {
    return "none";
  }
  const name = /[<[](?<name>[^>\]]+)[>\]]/u.exec(flags)?.groups?.["name"] ?? "";
  return argChoices ?? (FILE.test(name) ? "file" : "text");
}

/** Completion menus have room for one short line. */
function firstClause(description: string): string {
  return (description.split(/[;\n]/u, 1)[0] ?? "").trim();
}
