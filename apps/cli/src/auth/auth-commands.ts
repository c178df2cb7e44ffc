import { randomBytes } from "node:crypto";
import { resolve } from "node:path";
import { makeScramSecret, tokenDigest } from "@dt/rpc";
import type { Command } from "commander";
import { saslPrep } from "@dt/rpc/internal";
import { passwordIn, readCredentialFile } from "@dt/server/internal";
import type { CliContext } from "../cli-context.ts";
import { chunksOf } from "../input/input.ts";
import { askSecrets, canAsk } from "../prompt.ts";
import { readLines } from "../input/read-lines.ts";
import { print, type Terminal } from "../terminal.ts";
import { registerPermissionCommands } from "./permission-commands.ts";
import { usageError, fileError } from "../cli-error.ts";

const TOKEN_BYTES = 32;
/** In the users file and the tokens file, a line that starts with # is a comment. */
const NAME = /^[^\s#]\S*$/u;
const STDIN = "-";

/** Registers the commands that generate credentials for a server's `auth` section, and the permission commands. */
export function registerAuthCommands(program: Command, context: CliContext): void {
  const auth = program.command("auth").description("manage users, tokens and permissions");
  auth
    .command("secret")
    .description(
      "hash a password for a server's usersFile; prompts on a terminal, otherwise reads the first line of stdin",
    )
    .argument("<user>", "user name")
    .option("--password-file <file>", "file with the password; - for stdin", "-")
    .action((user: string, options: { passwordFile: string }) =>
      printSecret(context, user, options.passwordFile),
    );
  auth
    .command("token")
    .description("generate a token; prints it to stdout, and its tokensFile line to stderr")
    .argument("<name>", "name of the token's owner")
    .action((name: string) => printToken(context, name));
  registerPermissionCommands(auth, context);
}

async function printSecret({ terminal }: CliContext, user: string, file: string): Promise<void> {
  // Clients send the name after SASLprep.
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
    const questions = [`Password for ${user}: `, "Repeat the password: "];
    const [password = "", again] = await askSecrets(terminal, questions);
    if (again !== password) {
      throw usageError("the passwords do not match");
    }
    return password;
  }
  if (file !== STDIN) {
    try {
      return passwordIn(readCredentialFile(resolve(terminal.cwd, file)));
    } catch (error) {
      throw fileError(file, error);
    }
  }
  // The writer need not close the pipe.
  for await (const [first] of readLines(chunksOf(terminal, file))) {
    if (first !== undefined) {
      return passwordIn(first.bytes.toString());
    }
  }
  return "";
}

async function printToken({ terminal }: CliContext, name: string): Promise<void> {
  checkName(name);
  const token = randomBytes(TOKEN_BYTES).toString("base64url");
  await print(terminal.stdout, `${token}\n`);
  await print(terminal.stderr, `${name} ${tokenDigest(token)}\n`);
}

function checkName(name: string): void {
  if (!NAME.test(name)) {
    throw usageError("a name must not contain white space or control characters, or start with #");
  }
}
