import { decodeMessage, encodeMessage, type ByteWriter, type MessageCodec } from "@dt/codec";
import type { Decode } from "../outgoing/call-completion.ts";

/** A message with its codec: the argument of `encodeTyped`. */
export class TypedMessage {
  readonly codec: MessageCodec<unknown>;
  readonly message: unknown;

  constructor(codec: MessageCodec<unknown>, message: unknown) {
    this.codec = codec;
    this.message = message;
  }
}

/** The codec for raw bytes. */
export const RAW: MessageCodec<unknown> = {
  encode: (bytes) => ({ finish: () => bytes as Uint8Array }),
  decode: (bytes) => bytes,
};

/** Sends a string as UTF-8. Calls write and `read` it in the connection's buffers, without a copy. */
export class TextCodec implements MessageCodec<unknown> {
  readonly read: Decode<unknown>;
  readonly toText: (message: unknown) => string;

  constructor(read: Decode<unknown>, toText: (message: unknown) => string = String) {
    this.toText = toText;
    this.read = read;
  }

  encode(text: unknown): { finish(): Uint8Array } {
    return RAW.encode(Buffer.from(this.toText(text)));
  }

  decode(bytes: Uint8Array): unknown {
    return this.read(Buffer.from(bytes), 0, bytes.length);
  }
}

export function encodeTyped(writer: ByteWriter, { codec, message }: TypedMessage): void {
  if (codec instanceof TextCodec) {
    writer.utf8(codec.toText(message));
  } else {
    encodeMessage(writer, codec, message);
  }
}

/**
 * Decodes a message that the receiver may keep, because its bytes fields are views of a copy. Throws DT_CODEC_MESSAGE.
 */
export function decodeTyped(
  codec: MessageCodec<unknown>,
  body: Buffer,
  start: number,
  end: number,
): unknown {
  if (codec instanceof TextCodec) {
    return codec.read(body, start, end);
  }
  const copy = Buffer.from(body.subarray(start, end));
  return decodeMessage(codec, copy, 0, copy.length);
}
