import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { messageOf, checkNames, describeValue, is } from "@dt/codec/internal";
import { pemText, readCertificates, type Pem } from "./pem.ts";
import { isIP } from "node:net";
import { domainToASCII } from "node:url";
import type { Address } from "../handshake/peer.ts";

const LAST_DOT = /\.$/u;
const NOT_IN_A_NAME = /[[\]/?#@:\s]/u;

/**
 * Sets the name that the server's certificate must match: `serverName`, or else the host of the
 * address. A host name is normalized for SNI (RFC 6066).
 */
export function withServerName(tls: ClientTls, address: Address, problems: string[]): ClientTls {
  const { serverName: given, ...others } = tls;
  const name = given ?? ("host" in address ? address.host : undefined);
  if (name === undefined) {
    return others;
  }
  if (typeof name === "string" && isIP(name) !== 0) {
    return { ...others, serverName: name };
  }
  if (isHostName(name)) {
    return { ...others, serverName: domainToASCII(name).replace(LAST_DOT, "") };
  }
  if (given !== undefined) {
    problems.push(
      `tls.serverName: ${describeValue(given)} is neither a host name nor an IP address`,
    );
  }
  return others;
}

function isHostName(name: unknown): name is string {
  return typeof name === "string" && !NOT_IN_A_NAME.test(name) && domainToASCII(name) !== "";
}

/** The keys and certificates of one side, in PEM format. */
export interface TlsMaterial {
  /**
   * The trusted CAs. An empty list, or data without a certificate, is rejected. Required on a server that
   * requests client certificates. Default: Node's CAs.
   */
  readonly ca?: Pem | Pem[];
  /** The local certificate, followed by its intermediate certificates. Required for a server. */
  readonly cert?: Pem;
  /** The private key of `cert`. Required for a server. */
  readonly key?: Pem;
  /** The passphrase of the key. */
  readonly passphrase?: string;
  /** "TLSv1.2" or "TLSv1.3". Older versions are not supported. Default: "TLSv1.2". */
  readonly minVersion?: TlsVersion;
  /** The cipher list in OpenSSL format. Default: AES-GCM and ChaCha20-Poly1305 suites, with AES-128-GCM first. */
  readonly ciphers?: string;
}

/** A supported TLS version. */
export type TlsVersion = "TLSv1.2" | "TLSv1.3";

/** The TLS options of a server. */
export interface ServerTls extends TlsMaterial {
  /**
   * Whether clients are asked for a certificate. With "optional", a certificate can serve as the
   * client's identity (see `certificateAuth`). With "required", a client without a trusted one is
   * rejected with DT_RPC_CERTIFICATE. Default: "ignore".
   */
  readonly clientCertificate?: "ignore" | "optional" | "required";
}

/** The TLS options of a client. Clients do not resume TLS sessions, so every connection is fully verified. */
export interface ClientTls extends TlsMaterial {
  /**
   * The host name or IP address that the server's certificate must match. Only a host name is sent
   * as SNI. Default: the host of the address.
   */
  readonly serverName?: string;
}

/** AES-128 is a quarter cheaper than AES-256, and no weaker in practice. */
const CIPHERS = [
  "TLS_AES_128_GCM_SHA256",
  "TLS_AES_256_GCM_SHA384",
  "TLS_CHACHA20_POLY1305_SHA256",
  "ECDHE-ECDSA-AES128-GCM-SHA256",
  "ECDHE-RSA-AES128-GCM-SHA256",
  "ECDHE-ECDSA-AES256-GCM-SHA384",
  "ECDHE-RSA-AES256-GCM-SHA384",
  "ECDHE-ECDSA-CHACHA20-POLY1305",
  "ECDHE-RSA-CHACHA20-POLY1305",
].join(":");

const VERSION = is.oneOf("TLSv1.2", "TLSv1.3");
const MATERIAL_KEYS = ["ca", "cert", "key", "passphrase", "minVersion", "ciphers"];
const CLIENT_CERTIFICATE = is.oneOf("ignore", "optional", "required");

/** The node:tls options for the material, with this package's defaults. */
export function contextOptions(tls: TlsMaterial): SecureContextOptions {
  const { passphrase, minVersion = "TLSv1.2", ciphers = CIPHERS } = tls;
  const [ca, cert, key] = [tls.ca, tls.cert, tls.key].map(textsOf);
  return { ca, cert, key, passphrase, minVersion, ciphers };
}

function textsOf(given: Pem | Pem[] | undefined): string[] | undefined {
  return given === undefined ? undefined : [given].flat().map(pemText);
}

/** Parses keys and certificates once for all connections. On error, appends to `problems` and returns null. */
function secureContext(tls: TlsMaterial, problems: string[]): SecureContext | null {
  const { minVersion = "TLSv1.2", cert, key } = tls;
  if (!VERSION(minVersion, "tls.minVersion", problems)) {
    return null;
  }
  if ((cert === undefined) !== (key === undefined)) {
    problems.push("tls: cert and key must be set together");
    return null;
  }
  const before = problems.length;
  checkMaterial(tls, problems);
  if (problems.length > before) {
    return null;
  }
  try {
    return createSecureContext(contextOptions(tls));
  } catch (error) {
    problems.push(`tls: ${messageOf(error)}`);
    return null;
  }
}

export function serverContext(tls: ServerTls, problems: string[]): SecureContext | null {
  checkNames({ ...tls }, namesWith("clientCertificate"), problems, "tls.");
  const { clientCertificate = "ignore", cert, ca } = tls;
  if (cert === undefined) {
    problems.push("tls.cert: a server needs a certificate");
  }
  const isKnown = CLIENT_CERTIFICATE(clientCertificate, "tls.clientCertificate", problems);
  if (isKnown && clientCertificate !== "ignore" && ca === undefined) {
    problems.push("tls.ca: required to verify client certificates");
  }
  return secureContext(tls, problems);
}

export function clientContext(tls: ClientTls, problems: string[]): SecureContext | null {
  checkNames({ ...tls }, namesWith("serverName"), problems, "tls.");
  return secureContext(tls, problems);
}

/**
 * Validates `ca`, `cert` and `key`. An empty value is an error, because node:tls would treat it as
 * absent and trust Node's default CAs.
 */
function checkMaterial(tls: TlsMaterial, problems: string[]): void {
  for (const name of ["ca", "cert", "key"] as const) {
    const given: unknown = tls[name];
    if (given !== undefined) {
      const list: readonly unknown[] = Array.isArray(given) ? given : [given];
      const found = new Set(list.map((pem) => problemOf(name, pem)));
      for (const problem of list.length === 0 ? ["an empty list"] : found) {
        if (problem !== null) {
          problems.push(`tls.${name}: ${problem}`);
        }
      }
    }
  }
}

function problemOf(name: "ca" | "cert" | "key", pem: unknown): string | null {
  if (typeof pem !== "string" && !Buffer.isBuffer(pem)) {
    return "must be a string or a Buffer";
  }
  if (name === "key") {
    return pem.toString().trim() === "" ? "empty" : null;
  }
  try {
    readCertificates(pem);
    return null;
  } catch (error) {
    return error instanceof RangeError ? error.message : String(error);
  }
}

function namesWith(own: string): object {
  return Object.fromEntries([...MATERIAL_KEYS, own].map((name) => [name, true]));
}
