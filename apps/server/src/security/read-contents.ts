import { errorCodeOf, messageOf } from "@dt/codec/internal";
import type { ConfigProblem } from "@dt/cluster";
import {
  RpcClient,
  RpcError,
  RpcServer,
  certificateCredentials,
  tokenCredentials,
  type ClientCredentials,
  type ClientTls,
  type ScramSecret,
  type ServerTls,
  type TokenEntry,
} from "@dt/rpc";
import { validitiesOf, type CertificateValidity } from "./certificate-validity.ts";
import { parseTokens, parseUsers } from "./credential-file.ts";
import { passwordLogin, readCredentialFile } from "./password-login.ts";
import type { SecurityConfig, SelfConfig, TlsConfig } from "./security-config.ts";

/** The contents of the `tls` and `auth` files. */
export interface Contents {
  readonly serverTls: ServerTls | null;
  readonly clientTls: ClientTls | null;
  /** For the node's certificate and its CA. Empty without TLS. */
  readonly validities: readonly CertificateValidity[];
  readonly users: ReadonlyMap<string, ScramSecret>;
  readonly tokens: readonly TokenEntry[];
  readonly credentials: ClientCredentials | null;
}

/** Maps each @dt/rpc option to the setting that names its file. */
const FILE_OF = { cert: "certFile", key: "keyFile", ca: "caFile" } as const;
const TLS_PROBLEM = /^tls(?:\.(?<option>cert|key|ca))?[^:]*: /u;

/**
 * Reads all files named in `tls` and `auth`, and reports errors in `problems`. An empty `tls` file
 * is an error, and never selects a default. The users and tokens files may be empty.
 */
export function readContents({ tls, auth }: SecurityConfig, problems: ConfigProblem[]): Contents {
  const self = auth?.self ?? null;
  const serverTls = tls === null ? null : readServerTls(tls, problems);
  const isTlsRead = problems.length === 0;
  const clientTls = tls === null ? null : toClientTls(tls, serverTls, self);
  if (tls !== null && serverTls !== null && isTlsRead) {
    checkTls(tls, serverTls, clientTls, problems);
  }
  const validities =
    tls !== null && serverTls !== null && problems.length === 0 ? validitiesOf(tls, serverTls) : [];
  const users = readLines("auth.usersFile", auth?.usersFile ?? null, parseUsers, problems);
  const tokens = readLines("auth.tokensFile", auth?.tokensFile ?? null, parseTokens, problems);
  return {
    serverTls,
    clientTls,
    validities,
    users: users ?? new Map<string, ScramSecret>(),
    tokens: tokens ?? [],
    credentials: self === null ? null : readSelf(self, problems),
  };
}

function readServerTls(tls: TlsConfig, problems: ConfigProblem[]): ServerTls {
  return {
    cert: readText("tls.certFile", tls.certFile, problems),
    key: readText("tls.keyFile", tls.keyFile, problems),
    ca: readText("tls.caFile", tls.caFile, problems),
    clientCertificate: tls.clientCertificates,
    minVersion: tls.minVersion,
  };
}

/** A node presents its certificate to peers only if they need it. */
function toClientTls(
  { clientCertificates, serverName, minVersion }: TlsConfig,
  server: ServerTls | null,
  self: SelfConfig | null,
): ClientTls | null {
  if (server === null) {
    return null;
  }
  const { ca, cert, key } = server;
  const isShown = clientCertificates === "required" || self?.kind === "certificate";
  return {
    ...(ca === undefined ? {} : { ca }),
    ...(isShown && cert !== undefined && key !== undefined ? { cert, key } : {}),
    ...(serverName === null ? {} : { serverName }),
    minVersion,
  };
}

/** The constructors validate the options. These instances are never used. */
function checkTls(
  config: TlsConfig,
  server: ServerTls,
  client: ClientTls | null,
  problems: ConfigProblem[],
): void {
  try {
    void new RpcServer({ tls: server });
    if (client !== null) {
      void new RpcClient({ address: { path: "/" }, tls: client });
    }
  } catch (error) {
    if (!(error instanceof RpcError) || error.fault.code !== "DT_RPC_OPTIONS") {
      throw error;
    }
    problems.push(...error.fault.problems.map((message) => toConfigProblem(config, message)));
  }
}

function toConfigProblem(config: TlsConfig, problem: string): ConfigProblem {
  const option = TLS_PROBLEM.exec(problem)?.groups?.["option"];
  const message = problem.replace(TLS_PROBLEM, "");
  if (option === undefined) {
    return { path: "tls", message };
  }
  const key = FILE_OF[option as keyof typeof FILE_OF];
  return { path: `tls.${key}`, message: `${config[key]}: ${message}` };
}

function readSelf(self: SelfConfig, problems: ConfigProblem[]): ClientCredentials | null {
  if (self.kind === "certificate") {
    return certificateCredentials();
  }
  const isUser = self.kind === "user";
  const path = isUser ? "auth.self.passwordFile" : "auth.self.tokenFile";
  const text = readText(path, isUser ? self.passwordFile : self.tokenFile, problems);
  if (text.trim() === "") {
    if (!problems.some((problem) => problem.path === path)) {
      problems.push({ path, message: "the file is empty" });
    }
    return null;
  }
  if (!isUser) {
    return tokenCredentials(text.trimEnd());
  }
  try {
    return passwordLogin(self.user, text);
  } catch {
    // This is the only possible cause, and the original message would not name the file.
    problems.push({ path, message: "user or password is empty or has control characters" });
    return null;
  }
}

function readLines<T>(
  path: string,
  file: string | null,
  parse: (text: string, problems: string[]) => T,
  problems: ConfigProblem[],
): T | null {
  if (file === null) {
    return null;
  }
  const text = readText(path, file, problems);
  if (problems.some((problem) => problem.path === path)) {
    return null;
  }
  const found: string[] = [];
  const result = parse(text, found);
  problems.push(...found.map((message) => ({ path, message: `${file}: ${message}` })));
  return result;
}

function readText(path: string, file: string, problems: ConfigProblem[]): string {
  if (file.includes("-----BEGIN ")) {
    // The message below would quote the key.
    problems.push({ path, message: "must be the name of a file, not its PEM content" });
    return "";
  }
  try {
    return readCredentialFile(file);
  } catch (error) {
    const reason = errorCodeOf(error) || messageOf(error);
    problems.push({ path, message: `${file} cannot be read: ${reason}` });
    return "";
  }
}
