import { X509Certificate } from "node:crypto";

/** PEM data as a string or as bytes. */
export type Pem = string | Buffer;

const BYTE_ORDER_MARK = /^\ufeff/u;
const BOUNDARY = /^-----BEGIN /mu;
const CERTIFICATE = /^(?:X509 |TRUSTED )?CERTIFICATE-----/u;

/** Strips a byte-order mark, which would hide the first block from node:tls. */
export function pemText(pem: Pem): string {
  const text = typeof pem === "string" ? pem : Buffer.from(pem).toString("utf8");
  return text.replace(BYTE_ORDER_MARK, "");
}

/**
 * Parses the certificates in PEM data, in order, and skips other blocks. Throws a RangeError if there is none
 * or one is invalid. node:tls ignores both cases, and treats empty data as Node's default CAs.
 */
export function readCertificates(pem: Pem): X509Certificate[] {
  const [, ...blocks] = pemText(pem).split(BOUNDARY);
  const found = blocks.filter((block) => CERTIFICATE.test(block));
  if (found.length === 0) {
    throw new RangeError("no certificate in PEM format");
  }
  return found.map((block, index) => {
    try {
      return new X509Certificate(`-----BEGIN ${block}`);
    } catch (error) {
      const position = `${index + 1} of ${found.length}`;
      throw new RangeError(`certificate ${position} cannot be read`, { cause: error });
    }
  });
}
