export { ByteReader } from "./bytes/byte-reader.ts";
export { ByteWriter } from "./bytes/byte-writer.ts";
export { crc32 } from "./checksum/crc32.ts";
export { BytesBody, MessageBody, SequenceBody } from "./bytes/encodable.ts";
export type { Encodable } from "./bytes/encodable.ts";
export { CodecError } from "./errors.ts";
export type { CodecFault } from "./errors.ts";
export { FrameDecoder } from "./frame-decoder.ts";
export type { FrameDecoderOptions, FrameMemory, FrameSink } from "./frame-decoder.ts";
export { decodeMessage, encodeMessage } from "./protobuf/message-codec.ts";
export type { MessageCodec } from "./protobuf/message-codec.ts";
export { MessageRegistry } from "./protobuf/message-registry.ts";
export { PbParser } from "./protobuf/pb-parser.ts";
export type { PbSink } from "./protobuf/pb-parser.ts";
export { SlabPool } from "./bytes/slab-pool.ts";
export type { SlabPoolOptions } from "./bytes/slab-pool.ts";

// For generated message code.
export { BinaryReader, EMPTY } from "./protobuf/binary-reader.ts";
export { BinaryWriter } from "./protobuf/binary-writer.ts";
export { joinInt64, joinSint64, joinUint64 } from "./bytes/uint64.ts";
