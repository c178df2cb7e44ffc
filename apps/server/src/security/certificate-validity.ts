import type { X509Certificate } from "node:crypto";
import { readCertificates, type ServerTls } from "@dt/rpc";
import type { TlsConfig } from "./security-config.ts";

/** From when to when a certificate is good, in milliseconds since 1970. */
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
/** What lives for days or hours is renewed late on purpose. */
const NOTICE_SHARE = 0.25;

/**
 * Of the node's own certificate, and of the authority that it depends on: of several that fit, as while one
 * replaces another, the one that is good for longest.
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

/** Those to be renewed: they end within weeks, or are in the last quarter of a short life, or have ended. */
export function endingSoon(
  validities: readonly CertificateValidity[],
  nowMs: number,
): readonly CertificateValidity[] {
  return validities.filter(
    ({ fromMs, toMs }) =>
      toMs - nowMs < Math.min(NOTICE_DAYS * DAY_MS, NOTICE_SHARE * (toMs - fromMs)),
  );
}

/** What keeps others from trusting it at the moment; null for nothing. */
export function invalidity({ fromMs, toMs }: CertificateValidity, nowMs: number): string | null {
  if (nowMs > toMs) {
    return `ended at ${new Date(toMs).toISOString()}`;
  }
  return nowMs < fromMs ? `does not begin before ${new Date(fromMs).toISOString()}` : null;
}
