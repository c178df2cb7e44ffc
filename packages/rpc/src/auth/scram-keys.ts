import { createHash, createHmac, pbkdf2 } from "node:crypto";
import { settled } from "@dt/codec/internal";

/** The computations of RFC 5802 section 3 with SHA-256 (RFC 7677). */

export const KEY_BYTES = 32;

/** Hi() of the RFC. Runs in the thread pool and takes about a microsecond per iteration. */
export function saltPassword(password: string, salt: Buffer, iterations: number): Promise<Buffer> {
  return settled((done) => pbkdf2(password, salt, iterations, KEY_BYTES, "sha256", done));
}

export function clientKeyOf(saltedPassword: Buffer): Buffer {
  return sign(saltedPassword, "Client Key");
}

export function serverKeyOf(saltedPassword: Buffer): Buffer {
  return sign(saltedPassword, "Server Key");
}

export function storedKeyOf(clientKey: Buffer): Buffer {
  return createHash("sha256").update(clientKey).digest();
}

export function sign(key: Buffer, text: string): Buffer {
  return createHmac("sha256", key).update(text).digest();
}

/** Both arguments have KEY_BYTES bytes. */
export function xor(left: Buffer, right: Buffer): Buffer {
  const result = Buffer.from(left);
  for (let index = 0; index < KEY_BYTES; index++) {
    result.writeUInt8(left.readUInt8(index) ^ right.readUInt8(index), index);
  }
  return result;
}
