import { TLSSocket } from "node:tls";
import { isPromise } from "../util/is-promise.ts";
import { CALLBACK, checkOptions } from "../util/option-check.ts";
import type { X509Certificate } from "node:crypto";
import type {
  ClientCredentials,
  ClientExchange,
  ServerMechanism,
  ServerStep,
} from "./mechanism.ts";
import { withSource } from "./credential-sources.ts";

/** The mechanism of RFC 4422, appendix A: TLS has already established the identity. */
const MECHANISM = "EXTERNAL";
const NOTHING = Buffer.alloc(0);

/** Options of `certificateAuth`. */
export interface CertificateAuthOptions {
  /** Maps a certificate to an identity name, or to null to reject it. Default: the subject's only common name. */
  readonly nameOf?: (certificate: X509Certificate) => string | null | Promise<string | null>;
}

/**
 * Authenticates clients by their certificate, which TLS has verified against the server's CA. The
 * server's `tls.clientCertificate` must be "optional" or "required".
 */
export function certificateAuth(options: CertificateAuthOptions = {}): ServerMechanism {
  checkOptions(options, { nameOf: CALLBACK });
  const nameOf = options.nameOf ?? commonName;
  return {
    name: MECHANISM,
    isGuessable: false,
    start: ({ socket }) => ({
      step(): ServerStep | Promise<ServerStep> {
        if (!(socket instanceof TLSSocket) || !socket.authorized) {
          return { kind: "reject", reason: "the client certificate is missing or not trusted" };
        }
        const certificate = socket.getPeerX509Certificate();
        const name = certificate === undefined ? null : nameOf(certificate);
        return isPromise(name) ? name.then(stepOf) : stepOf(name);
      },
    }),
  };
}

function stepOf(name: string | null): ServerStep {
  return name === null || name === ""
    ? { kind: "reject", reason: "the certificate has no name" }
    : { kind: "accept", identity: { kind: "mtls", name }, data: NOTHING };
}

/** Credentials that use the certificate in the client's `tls` options as its identity. */
export function certificateCredentials(): ClientCredentials {
  const exchange: ClientExchange = { first: () => NOTHING, step: () => NOTHING, finish() {} };
  return withSource(
    { kind: "certificate" },
    { name: MECHANISM, isReplayable: false, start: () => exchange },
  );
}

/** The common name without the escapes of `subject`. Null if the subject has none, or several. */
function commonName(certificate: X509Certificate): string | null {
  const name: unknown = certificate.toLegacyObject().subject.CN;
  return typeof name === "string" ? name : null;
}
