/** Event counts over all connections of one server or client. They are plain numbers and can be read at any time. */
export class Counters {
  connectionsOpened = 0;
  connectionsClosed = 0;
  /** Server only: connections that closed before the handshake completed. */
  handshakesFailed = 0;
  /** Server only: connections that were closed because the memory budget was exhausted. */
  closedAtBudget = 0;
  /** Client only: connection attempts that failed during or before the handshake. */
  attemptsFailed = 0;
  framesIn = 0;
  framesOut = 0;
  bytesIn = 0;
  bytesOut = 0;
  /** Frames sent with a compressed body. */
  compressedFramesOut = 0;
  /** Frames received with a compressed body. */
  compressedFramesIn = 0;
  /** Compressed bodies that were invalid or too large. */
  badCompressedBodies = 0;
  /** Socket writes. `framesOut / writes` shows how well frames are coalesced. */
  writes = 0;
  callsTimedOut = 0;
  /** Responses to calls that had already completed, usually by timeout. */
  lateResponses = 0;
  /** Requests dropped because their deadline passed before the handler ran. */
  expiredBeforeHandling = 0;
  /** Queued requests dropped because the caller cancelled them. */
  cancelledBeforeHandling = 0;
  /** Responses dropped because the deadline had passed. */
  expiredBeforeReply = 0;
  /** Responses dropped because the connection had closed or the message was one-way. */
  droppedReplies = 0;
  /** Requests rejected with FLOW_CONTROL because a local limit was reached. */
  flowControlRefusals = 0;
  /** Requests and one-way messages for an unknown or stopped group, or for an unknown command. */
  unroutable = 0;
  /** Streams aborted because the peer violated the stream protocol. */
  streamViolations = 0;
  /** Frames for unknown or closed streams. */
  lateStreamFrames = 0;
  /** Handlers, service methods and `authorize` calls that failed or returned a value that cannot be sent. */
  handlerErrors = 0;
  /** Errors thrown by interceptors when notified of a response, a call or its outcome. */
  interceptorErrors = 0;
  /** Errors thrown by call completions. */
  completionErrors = 0;
  /** Failures of other application callbacks: listeners, `onHandshake`, credentials and loggers. */
  callbackErrors = 0;
  /** Frames that were unreadable or violated the protocol. */
  malformedFrames = 0;
}
