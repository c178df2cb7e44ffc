import { statSync } from "node:fs";
import { resolve } from "node:path";
import {
  RpcClient,
  RpcError,
  certificateCredentials,
  tokenCredentials,
  type ClientCredentials,
  type ClientOptions,
  type ClientTls,
} from "@dt/rpc";
import type { Command } from "commander";
import { passwordLogin, readCredentialFile } from "@dt/server/internal";
import type { Terminal } from "../terminal.ts";
import { usageError, fileError } from "../cli-error.ts";

/** The TLS and authentication flags. */
export interface SecurityFlags {
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly tlsServerName?: string;
  readonly user?: string;
  readonly passwordFile?: string;
  readonly tokenFile?: string;
}

const VARIABLES: Readonly<Record<keyof SecurityFlags, string>> = {
  tlsCa: "DT_TLS_CA",
  tlsCert: "DT_TLS_CERT",
  tlsKey: "DT_TLS_KEY",
  tlsServerName: "DT_TLS_SERVER_NAME",
  user: "DT_USER",
  passwordFile: "DT_PASSWORD_FILE",
  tokenFile: "DT_TOKEN_FILE",
};

/** Headings in the help. */
const OWN_OPTIONS = "Options:";
export const CONNECTION_OPTIONS = "Connection options:";

export function withSecurityOptions(command: Command): Command {
  return command
    .configureHelp({
      // The command's own options come first, although they are added later.
      groupItems: (_all, visible, headingOf) =>
        new Map([[OWN_OPTIONS, []], ...Map.groupBy(visible, headingOf)]),
    })
    .optionsGroup(CONNECTION_OPTIONS)
    .option("--tls-ca <file>", "connect with TLS and trust this CA certificate (or DT_TLS_CA)")
    .option(
      "--tls-cert <file>",
      "client certificate (or DT_TLS_CERT); without a user or token, it is also the login",
    )
    .option("--tls-key <file>", "private key of the client certificate (or DT_TLS_KEY)")
    .option(
      "--tls-server-name <name>",
      "name to expect in the nodes' certificates (or DT_TLS_SERVER_NAME); default: the host",
    )
    .option("--user <name>", "log in as this user, with a password (or DT_USER)")
    .option(
      "--password-file <file>",
      "file whose first line is the password for --user (or DT_PASSWORD_FILE)",
    )
    .option(
      "--token-file <file>",
      "log in with the token in this file (or DT_TOKEN_FILE); requires TLS",
    )
    .optionsGroup(OWN_OPTIONS);
}

/**
 * Converts the flags to connection options. Without a user or token, the client certificate is the identity.
 * Throws DT_CLI_USAGE for conflicting flags, and DT_CLI_FILE for an unreadable or invalid file.
 */
export function resolveSecurity(
  given: SecurityFlags,
  terminal: Terminal,
): Pick<ClientOptions, "tls" | "auth"> {
  const flags = withVariables(given, terminal.env);
  const tls = resolveTls(flags, terminal);
  const auth = resolveCredentials(flags, terminal);
  return { ...(tls === null ? {} : { tls }), ...(auth === null ? {} : { auth }) };
}

/** Identifies the current version of each file that the flags name. The result is "" for anything but a regular file. */
export function securityFiles(given: SecurityFlags, { cwd, env }: Terminal): string[] {
  const { tlsCa, tlsCert, tlsKey, passwordFile, tokenFile } = withVariables(given, env);
  return [tlsCa, tlsCert, tlsKey, passwordFile, tokenFile].flatMap((file) => {
    try {
      const found = file === undefined ? null : statSync(resolve(cwd, file));
      if (found === null) {
        return [];
      }
      return found.isFile() ? `${found.ino} ${found.size} ${found.ctimeMs}` : "";
    } catch {
      // Reading the file reports the reason.
      return "";
    }
  });
}

/** An empty variable counts as unset. An empty flag is an error, because it would silently disable TLS or the login. */
function withVariables(flags: SecurityFlags, env: NodeJS.ProcessEnv): SecurityFlags {
  const merged: Record<string, string> = {};
  for (const [key, variable] of Object.entries(VARIABLES)) {
    const flag = flags[key as keyof SecurityFlags];
    if (flag === "") {
      const name = key.replace(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`);
      throw usageError(`--${name} is empty`);
    }
    const value = flag ?? env[variable];
    if (value !== undefined && value !== "") {
      merged[key] = value;
    }
  }
  return merged;
}

function resolveTls(
  { tlsCa, tlsCert, tlsKey, tlsServerName }: SecurityFlags,
  terminal: Terminal,
): ClientTls | null {
  if (tlsCa === undefined) {
    if (tlsCert !== undefined || tlsKey !== undefined || tlsServerName !== undefined) {
      throw usageError("TLS requires --tls-ca, the CA certificate to trust");
    }
    return null;
  }
  if ((tlsCert === undefined) !== (tlsKey === undefined)) {
    throw usageError("--tls-cert and --tls-key must be used together");
  }
  const tls: ClientTls = {
    ca: readText(tlsCa, terminal),
    ...(tlsCert === undefined ? {} : { cert: readText(tlsCert, terminal) }),
    ...(tlsKey === undefined ? {} : { key: readText(tlsKey, terminal) }),
    ...(tlsServerName === undefined ? {} : { serverName: tlsServerName }),
  };
  checkTls(tls, [tlsCa, tlsCert, tlsKey]);
  return tls;
}

/** The client's constructor validates the options. This client never connects. */
function checkTls(tls: ClientTls, files: readonly (string | undefined)[]): void {
  try {
    void new RpcClient({ address: { path: "/" }, tls });
  } catch (error) {
    if (error instanceof RpcError) {
      throw fileError(files.filter((file) => file !== undefined).join(", "), error);
    }
    throw error;
  }
}

function resolveCredentials(
  { user, passwordFile, tokenFile, tlsCa, tlsCert }: SecurityFlags,
  terminal: Terminal,
): ClientCredentials | null {
  if ((user === undefined) !== (passwordFile === undefined)) {
    throw usageError("--user and --password-file must be used together");
  }
  if (user !== undefined && tokenFile !== undefined) {
    throw usageError("--user cannot be used with --token-file");
  }
  if (user !== undefined && passwordFile !== undefined) {
    return fromFile(passwordFile, terminal, (text) => passwordLogin(user, text));
  }
  if (tokenFile !== undefined) {
    if (tlsCa === undefined) {
      throw usageError("a token requires --tls-ca: without TLS, an eavesdropper could reuse it");
    }
    return fromFile(tokenFile, terminal, (text) => tokenCredentials(text.trimEnd()));
  }
  return tlsCert === undefined ? null : certificateCredentials();
}

function fromFile(
  file: string,
  terminal: Terminal,
  make: (text: string) => ClientCredentials,
): ClientCredentials {
  try {
    return make(readText(file, terminal));
  } catch (error) {
    throw error instanceof RangeError ? fileError(file, error) : error;
  }
}

function readText(file: string, terminal: Terminal): string {
  if (file.includes("-----BEGIN ")) {
    // The error of the file system would quote the key.
    throw usageError("expected the name of a file, but an option or variable has its PEM content");
  }
  try {
    return readCredentialFile(resolve(terminal.cwd, file));
  } catch (error) {
    throw fileError(file, error);
  }
}
