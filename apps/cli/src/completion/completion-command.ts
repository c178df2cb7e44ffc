import { Argument, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { print } from "../terminal.ts";
import { completeInBash } from "./bash.ts";
import { outline, type CommandOutline } from "./command-outline.ts";
import { completeInFish } from "./fish.ts";
import { completeInZsh } from "./zsh.ts";

const SHELLS: Readonly<Record<string, (commands: readonly CommandOutline[]) => string>> = {
  bash: completeInBash,
  zsh: completeInZsh,
  fish: completeInFish,
};

export function registerCompletionCommand(program: Command, context: CliContext): void {
  program
    .command("completion")
    .description("print a shell completion script")
    .addArgument(new Argument("<shell>", "the shell").choices(Object.keys(SHELLS)))
    .addHelpText(
      "after",
      `
To load it:
  bash: source <(dt completion bash)
  zsh:  source <(dt completion zsh)
  fish: dt completion fish | source`,
    )
    .action((shell: string) =>
      print(context.terminal.stdout, SHELLS[shell]?.(outline(program, "")) ?? ""),
    );
}
