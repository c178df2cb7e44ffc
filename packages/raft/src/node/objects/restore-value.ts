import { DefaultDeserializer, deserialize } from "node:v8";

/** The types of Node omit this documented method. */
const Base = DefaultDeserializer as new (
  bytes: Buffer,
) => DefaultDeserializer & { _readHostObject(): ArrayBufferView };

class CopyingDeserializer extends Base {
  override _readHostObject(): ArrayBufferView {
    return copyBytes(super._readHostObject());
  }
}

/** Returns a typed array of the same class that owns its buffer. */
export function copyBytes(view: ArrayBufferView): ArrayBufferView {
  const own = view.buffer.slice(view.byteOffset, view.byteOffset + view.byteLength);
  const View = view.constructor as new (buffer: ArrayBufferLike) => ArrayBufferView;
  return Buffer.isBuffer(view) ? Buffer.from(own) : new View(own);
}

/** Like `v8.deserialize`, but each typed array owns its buffer instead of being a view of `bytes`. */
export function restoreValue(bytes: Buffer): unknown {
  // Bun has no deserializer class.
  if ("bun" in process.versions) {
    return deserialize(bytes);
  }
  const deserializer = new CopyingDeserializer(bytes);
  deserializer.readHeader();
  return deserializer.readValue();
}
