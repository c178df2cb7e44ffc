// The request has the format of a get, and names the policy key of a namespace.
import type { ByteWriter } from "@dt/codec";
import { decodeReply } from "../reply.ts";

/** `varint count`, then per secret key `varint length · key`. */
export function encodeRelatedSecrets(writer: ByteWriter, keys: readonly string[]): void {
  writer.varint(keys.length);
  for (const key of keys) {
    writer.varint(Buffer.byteLength(key));
    writer.utf8(key);
  }
}

export function decodeRelatedSecrets(body: Buffer, start: number, end: number): string[] {
  return decodeReply(body, start, end, (reader) => {
    const keys: string[] = [];
    for (let left = reader.varint(); left > 0; left--) {
      keys.push(reader.utf8(reader.varint()));
    }
    return keys;
  });
}
