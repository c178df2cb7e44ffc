import { randomBytes } from "node:crypto";
import { makeScramSecret, saslPrep, tokenDigest } from "@dt/rpc";
import { passwordIn } from "@dt/server";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { readInput } from "../input.ts";
import { askSecrets, canAsk } from "../prompt.ts";
import { print, readLine, type Terminal } from "../terminal.ts";
import { registerPermissionCommands } from "./permission-commands.ts";
import { usageError, fileError } from "../cli-error.ts";

const TOKEN_BYTES = 32;
/** A line of those files that begins with # is a comment. */
const NAME = /^[^\s#]\S*$/u;
const STDIN = "-";

/** Commands that make lines for the files of a server's section `auth`, and those about rights. */
export function registerAuthCommands(program: Command, context: CliContext): void {
  const auth = program.command("auth").description("users, tokens, and their rights to keys");
  auth
    .command("secret")
    .description(
      "a line of a server's usersFile; a terminal is asked for the password, else it is the first line of the input",
    )
    .argument("<user>", "name of the user")
    .option("--password-file <file>", "the password; - for the standard input", "-")
    .action((user: string, options: { passwordFile: string }) =>
      printSecret(context, user, options.passwordFile),
    );
  auth
    .command("token")
    .description("a new token on the standard output, its line of a tokensFile on standard error")
    .argument("<name>", "who the token is for")
    .action((name: string) => printToken(context, name));
  registerPermissionCommands(auth, context);
}

async function printSecret({ terminal }: CliContext, user: string, file: string): Promise<void> {
  // Clients send the prepared name.
  const name = saslPrep(user) ?? "";
  checkName(name);
  const password = await readPassword(terminal, name, file);
  let secret: string;
  try {
    secret = await makeScramSecret(password);
  } catch (error) {
    throw error instanceof RangeError ? fileError(file, error) : error;
  }
  await print(terminal.stdout, `${name} ${secret}\n`);
}

async function readPassword(terminal: Terminal, user: string, file: string): Promise<string> {
  if (file === STDIN && canAsk(terminal)) {
    const questions = [`Password of ${user}: `, "The same again: "];
    const [password = "", again] = await askSecrets(terminal, questions);
    if (again !== password) {
      throw usageError("the two passwords are different");
    }
    return password;
  }
  const text = file === STDIN ? await readLine(terminal.stdin) : await readInput(terminal, file);
  return passwordIn(text.toString("utf8"));
}

async function printToken({ terminal }: CliContext, name: string): Promise<void> {
  checkName(name);
  const token = randomBytes(TOKEN_BYTES).toString("base64url");
  await print(terminal.stdout, `${token}\n`);
  await print(terminal.stderr, `${name} ${tokenDigest(token)}\n`);
}

function checkName(name: string): void {
  if (!NAME.test(name)) {
    throw usageError("a name has no white space or control characters and does not begin with #");
  }
}
