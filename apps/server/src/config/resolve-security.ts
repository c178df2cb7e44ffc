import { resolve } from "node:path";
import type { ConfigProblem, HostPort } from "@dt/cluster";
import { formatAddress } from "@dt/cluster/internal";
import { isLoopback } from "@dt/raft/internal";
import type {
  AuthConfig,
  SecurityConfig,
  SelfConfig,
  TlsConfig,
} from "../security/security-config.ts";
import type { RawConfig } from "./schema.ts";

type RawTls = NonNullable<RawConfig["tls"]>;
type RawAuth = NonNullable<RawConfig["auth"]>;

/** Resolves the `tls` and `auth` sections and checks their consistency. Reports to `problems`, and reads no files. */
export function resolveSecurity(
  { tls, auth, cluster }: RawConfig,
  baseDir: string,
  problems: ConfigProblem[],
): SecurityConfig {
  const file = (path: string): string => resolve(baseDir, path);
  if (auth !== undefined) {
    checkAuth(auth, tls, cluster.join ? Infinity : cluster.members.length, problems);
  }
  return Object.freeze({
    tls: tls === undefined ? null : completeTls(tls, file),
    auth: auth === undefined ? null : completeAuth(auth, file),
  });
}

/** Reports the ports that other machines could use without a login, unless `insecure` asks for that. */
export function checkAccess(raw: RawConfig, listen: HostPort, problems: ConfigProblem[]): void {
  const { auth, tls, insecure, http, etcd, kafka } = raw;
  const open = [listen, http.listen, etcd.listen, kafka.listen].flatMap((address) =>
    address === undefined || isLoopback(address.host) ? [] : formatAddress(address),
  );
  if (
    open.length > 0 &&
    auth === undefined &&
    tls?.clientCertificates !== "required" &&
    !insecure
  ) {
    const message = `missing, so anyone who reaches ${open.join(" or ")} would get in without a login; add an auth section, or set insecure: true or DT_INSECURE=1 if the network is trusted`;
    problems.push({ path: "auth", message });
  }
}

function completeTls(tls: RawTls, file: (path: string) => string): TlsConfig {
  const { certFile, keyFile, caFile, clientCertificates, serverName = null, minVersion } = tls;
  return Object.freeze({
    certFile: file(certFile),
    keyFile: file(keyFile),
    caFile: file(caFile),
    clientCertificates,
    serverName,
    minVersion,
  });
}

function completeAuth(auth: RawAuth, file: (path: string) => string): AuthConfig {
  const { usersFile, tokensFile, certificates, anonymous, self, members, admins } = auth;
  const { maxLoginFailures, loginFailureMs } = auth;
  return Object.freeze({
    usersFile: usersFile === undefined ? null : file(usersFile),
    tokensFile: tokensFile === undefined ? null : file(tokensFile),
    certificates,
    anonymous,
    self: self === undefined ? null : completeSelf(self, file),
    members: Object.freeze([...members]),
    admins: Object.freeze([...admins]),
    ...(auth.allowStalePermissions && { allowStalePermissions: true }),
    maxLoginFailures,
    loginFailureMs,
  });
}

function completeSelf(
  self: NonNullable<RawAuth["self"]>,
  file: (path: string) => string,
): SelfConfig | null {
  const { user, passwordFile, tokenFile, certificate } = self;
  if (user !== undefined && passwordFile !== undefined) {
    return { kind: "user", user, passwordFile: file(passwordFile) };
  }
  if (tokenFile !== undefined) {
    return { kind: "token", tokenFile: file(tokenFile) };
  }
  return certificate === true ? { kind: "certificate" } : null;
}

function checkAuth(
  auth: RawAuth,
  tls: RawTls | undefined,
  memberCount: number,
  problems: ConfigProblem[],
): void {
  const { usersFile, tokensFile, certificates, self, members } = auth;
  const report = (path: string, message: string): void => void problems.push({ path, message });
  if (usersFile === undefined && tokensFile === undefined && !certificates) {
    report("auth", "has no login method: set usersFile, tokensFile or certificates");
  }
  if (certificates && (tls === undefined || tls.clientCertificates === "ignore")) {
    report("auth.certificates", "needs tls.clientCertificates optional or required");
  }
  if (self !== undefined) {
    checkSelf(self, tls, report);
  }
  if (memberCount > 1 && self === undefined) {
    report("auth.self", "missing: this node must authenticate to the other members");
  }
  if (memberCount > 1 && members.length === 0) {
    report("auth.members", "must not be empty: list the identities that may act as members");
  }
}

function checkSelf(
  { user, passwordFile, tokenFile, certificate }: NonNullable<RawAuth["self"]>,
  tls: RawTls | undefined,
  report: (path: string, message: string) => void,
): void {
  const ways = [
    user !== undefined || passwordFile !== undefined,
    tokenFile !== undefined,
    certificate,
  ];
  if (ways.filter((way) => way === true).length !== 1) {
    report("auth.self", "must have one of: user with passwordFile, tokenFile, certificate");
  } else if ((user === undefined) !== (passwordFile === undefined)) {
    report("auth.self", "user and passwordFile must be set together");
  }
  if (tokenFile !== undefined && tls === undefined) {
    report("auth.self.tokenFile", "needs tls: an eavesdropper could reuse the token");
  }
  if (certificate === true && tls === undefined) {
    report("auth.self.certificate", "needs tls");
  }
}
