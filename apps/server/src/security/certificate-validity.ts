import type { X509Certificate } from "node:crypto";
import { type ServerTls } from "@dt/rpc";
import { readCertificates } from "@dt/rpc/internal";
import type { TlsConfig } from "./security-config.ts";

/** A certificate's validity period, in milliseconds since the epoch. */
export interface CertificateValidity {
  /** The option that names its file. */
  readonly path: "tls.certFile" | "tls.caFile";
  readonly file: string;
  readonly subject: string;
  readonly fromMs: number;
  readonly toMs: number;
}

const DAY_MS = 86_400_000;
const NOTICE_DAYS = 21;
/** A short-lived certificate is deliberately renewed late. */
const NOTICE_SHARE = 0.25;

/**
 * Returns the validity of the node's certificate and of its CA. If several CAs match, as during a
 * rotation, uses the one that expires last.
 */
export function validitiesOf(
  { certFile, caFile }: TlsConfig,
  { cert = "", ca = "" }: ServerTls,
): readonly CertificateValidity[] {
  const [own] = readCertificates(cert);
  const trusted = [ca].flat().flatMap(readCertificates);
  const issuers = trusted.filter((authority) => own?.checkIssued(authority) === true);
  const [authority] = (issuers.length > 0 ? issuers : trusted).toSorted(
    (one, other) => other.validToDate.getTime() - one.validToDate.getTime(),
  );
  return [
    ...(own === undefined ? [] : [validityOf("tls.certFile", certFile, own)]),
    ...(authority === undefined ? [] : [validityOf("tls.caFile", caFile, authority)]),
  ];
}

function validityOf(
  path: CertificateValidity["path"],
  file: string,
  { subject, validFromDate, validToDate }: X509Certificate,
): CertificateValidity {
  const [fromMs, toMs] = [validFromDate.getTime(), validToDate.getTime()];
  return { path, file, subject: subject.replaceAll("\n", ", "), fromMs, toMs };
}

/**
 * Returns the certificates that are due for renewal: expired, or expiring within three weeks or the
 * last quarter of a short lifetime.
 */
export function endingSoon(
  validities: readonly CertificateValidity[],
  nowMs: number,
): readonly CertificateValidity[] {
  return validities.filter(
    ({ fromMs, toMs }) =>
      toMs - nowMs < Math.min(NOTICE_DAYS * DAY_MS, NOTICE_SHARE * (toMs - fromMs)),
  );
}

/** Returns why a certificate is not valid now, or null if it is. */
export function invalidity({ fromMs, toMs }: CertificateValidity, nowMs: number): string | null {
  if (nowMs > toMs) {
    return `expired at ${new Date(toMs).toISOString()}`;
  }
  return nowMs < fromMs ? `is not valid before ${new Date(fromMs).toISOString()}` : null;
}
