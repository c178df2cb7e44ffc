/** The error codes that the RPC layer itself sends. A caller finds them in `RpcError.remoteCode`. */
export type ResponseCode = RequestRejectionCode | ConnectionRejectionCode;

/** Rejections of one request. The connection stays open. */
export type RequestRejectionCode =
  /** A compressed body is corrupt. Status: `invalid`. */
  | "DT_RPC_BAD_COMPRESSION"
  /** The request cannot be decoded, or its schema rejects it. Status: `invalid`. */
  | "DT_RPC_BAD_REQUEST"
  /** `authorize` denied the request. Status: `denied`. */
  | "DT_RPC_DENIED"
  /** A compressed body expands beyond 256 KiB or `maxFrameBytes`. Status: `tooLarge`. */
  | "DT_RPC_DECOMPRESSED_TOO_LARGE"
  /** The group does not exist. Status: `groupNotFound`. */
  | "DT_RPC_GROUP_NOT_FOUND"
  /** The group is draining. Status: `groupStopped`. */
  | "DT_RPC_GROUP_STOPPED"
  /** The handler threw. See the peer's log. The request may have been executed. Status: `internal`. */
  | "DT_RPC_HANDLER_FAILED"
  /** The caller exceeded the announced request limits. Status: `flowControl`. */
  | "DT_RPC_RECEIVER_FULL"
  /**
   * The response was dropped, because the caller reads too slowly or the memory budget is exhausted. The
   * request may have been executed. Status: `flowControl`.
   */
  | "DT_RPC_REPLY_DROPPED"
  /** The response could not be encoded. The request may have been executed. Status: `internal`. */
  | "DT_RPC_REPLY_ENCODE"
  /**
   * The response exceeds the caller's `maxFrameBytes`. The request may have been executed. Status:
   * `tooLarge`.
   */
  | "DT_RPC_REPLY_TOO_LARGE"
  /** The peer is shutting down. Status: `stopping`. */
  | "DT_RPC_STOPPING"
  /**
   * The sender exceeded its window, or a window exceeded 2^32-1. The stream ends. The request may have been
   * executed. Status: `invalid`.
   */
  | "DT_RPC_STREAM_CREDIT"
  /**
   * A request reused the id of an open stream. Both end. The request may have been executed. Status:
   * `invalid`.
   */
  | "DT_RPC_STREAM_DUPLICATE"
  /** A unary method was called as a stream, or the reverse. Status: `invalid`. */
  | "DT_RPC_STREAM_KIND"
  /**
   * A stream message cannot be decoded, or its schema rejects it. The stream ends. The request may have been executed. Status:
   * `invalid`.
   */
  | "DT_RPC_STREAM_MESSAGE"
  /**
   * A frame is out of sequence, such as a message after the end. The stream ends. The request may have been
   * executed. Status: `invalid`.
   */
  | "DT_RPC_STREAM_STATE"
  /** The connection has reached its stream limit; see `maxStreams`. Status: `flowControl`. */
  | "DT_RPC_TOO_MANY_STREAMS"
  /** The command has no handler. Status: `notSupported`. */
  | "DT_RPC_UNKNOWN_COMMAND"
  /** A frame refers to a stream that is not open. The request may have been executed. Status: `invalid`. */
  | "DT_RPC_UNKNOWN_STREAM";

/** Rejections of a whole connection, which then closes. */
export type ConnectionRejectionCode =
  /** The client certificate is missing or not trusted. Status: `unauthenticated`. */
  | "DT_RPC_CERTIFICATE"
  /** The connection did not start with a handshake. Status: `invalid` or `notSupported`. */
  | "DT_RPC_FIRST_FRAME"
  /** A frame exceeds `maxFrameBytes`. The connection closes. Status: `tooLarge`. */
  | "DT_RPC_FRAME_TOO_LARGE"
  /** The peer's `onHandshake` threw. Status: `internal`. */
  | "DT_RPC_HANDSHAKE_FAILED"
  /** The handshake exceeded `handshakeTimeoutMs`. Status: `timeout`. */
  | "DT_RPC_HANDSHAKE_TIMEOUT"
  /** The frame header has an unknown version. The connection closes. Status: `notSupported`. */
  | "DT_RPC_HEADER_VERSION"
  /** Too many logins failed. The message states how long to wait. Status: `flowControl`. */
  | "DT_RPC_LOGIN_LIMIT"
  /** The handshake belongs to another protocol. Status: `invalid`. */
  | "DT_RPC_MAGIC"
  /** A frame cannot be parsed. The connection closes. Status: `invalid`. */
  | "DT_RPC_MALFORMED_FRAME"
  /** The major protocol versions differ. Status: `notSupported`. */
  | "DT_RPC_PROTOCOL_VERSION"
  | "DT_RPC_STOPPING"
  /** The server has reached `maxConnections`, or is low on file descriptors. Status: `flowControl`. */
  | "DT_RPC_TOO_MANY_CONNECTIONS"
  /** The server has reached `maxHandshakes`, and dropped this handshake. Status: `flowControl`. */
  | "DT_RPC_TOO_MANY_HANDSHAKES"
  /**
   * The credentials are wrong or missing, or the server does not offer the mechanism. Status:
   * `unauthenticated`.
   */
  | "DT_RPC_UNAUTHENTICATED"
  /** A frame has a flag that was not negotiated. The connection closes. Status: `notSupported`. */
  | "DT_RPC_UNKNOWN_FLAG";
