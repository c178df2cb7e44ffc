import { type ServerTls } from "@dt/rpc";
import { readCertificates } from "@dt/rpc/internal";

/** Whether the certificate covers a host name. A client that verifies the certificate must use such a name. */
export function isCertified(tls: ServerTls | undefined, name: string): boolean {
  const [own] = tls?.cert === undefined ? [] : readCertificates(tls.cert);
  return own?.checkHost(name) !== undefined;
}
