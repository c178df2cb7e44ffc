import type { SecureContextOptions, TlsOptions } from "node:tls";
import type { ServerTls } from "@dt/rpc";

const HANDSHAKE_MS = 5000;

/** Returns the options for a node:tls or node:https server. */
export function tlsOptions(tls: ServerTls): TlsOptions {
  return {
    ...tlsMaterial(tls),
    handshakeTimeout: HANDSHAKE_MS,
    requestCert: (tls.clientCertificate ?? "ignore") !== "ignore",
    // Not every request needs a certificate. Those that do check for it, and return a proper error.
    rejectUnauthorized: false,
  };
}

/** Returns the options that can be reloaded while a port is open. */
export function tlsMaterial({
  ca,
  cert,
  key,
  minVersion = "TLSv1.2",
}: ServerTls): SecureContextOptions {
  return { ca, cert, key, minVersion } as SecureContextOptions;
}
