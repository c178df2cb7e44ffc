export { ByteReader } from "./bytes/byte-reader.ts";
export { ByteWriter } from "./bytes/byte-writer.ts";
export { crc32 } from "./checksum/crc32.ts";
export { crc32c } from "./checksum/crc32c.ts";
export { BytesBody, MessageBody, SequenceBody } from "./bytes/encodable.ts";
export type { Encodable } from "./bytes/encodable.ts";
export { CodecError } from "./errors.ts";
export type { CodecFault } from "./errors.ts";
export { FrameDecoder, resolveFrameDecoderOptions } from "./frame-decoder.ts";
export type { FrameDecoderOptions, FrameMemory, FrameSink } from "./frame-decoder.ts";
export { decodeMessage, encodeMessage } from "./protobuf/message-codec.ts";
export type { MessageCodec } from "./protobuf/message-codec.ts";
export { MessageRegistry } from "./protobuf/message-registry.ts";
export { PbParser } from "./protobuf/pb-parser.ts";
export type { PbSink } from "./protobuf/pb-parser.ts";
export { SLAB_POOL_DEFAULTS, SlabPool, resolveSlabPoolOptions } from "./bytes/slab-pool.ts";
export type { SlabPoolOptions } from "./bytes/slab-pool.ts";
export { joinInt64, joinSint64, joinUint64, readUint64, writeUint64 } from "./bytes/uint64.ts";
export { isValidUtf8, readUtf8, utf8Length, writeUtf8 } from "./bytes/utf8.ts";
export { MAX_VARINT_BYTES, varintLength, writeVarint } from "./bytes/varint.ts";

// For generated message code.
export { BinaryReader, EMPTY } from "./protobuf/binary-reader.ts";
export { BinaryWriter } from "./protobuf/binary-writer.ts";
