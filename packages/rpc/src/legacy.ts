// Released names that users do not need. They keep working, and the API reference omits them.
export {
  /** @deprecated Internal, with no replacement. */ LoginLimit,
  /** @deprecated Internal, with no replacement. */ type LoginLimitOptions,
} from "./auth/login-limit.ts";
export { /** @deprecated Internal, with no replacement. */ saslPrep } from "./auth/sasl-prep.ts";
export { /** @deprecated Internal, with no replacement. */ Backoff } from "./connection/backoff.ts";
export {
  /** @deprecated Internal, with no replacement. */ PROTOCOL_MAJOR,
  /** @deprecated Internal, with no replacement. */ PROTOCOL_MINOR,
} from "./handshake/handshake-frame.ts";
export type { /** @deprecated Use `Rejection`. */ Rejection as Refusal } from "./handshake/peer.ts";
export {
  /** @deprecated Internal, with no replacement. */ GroupDispatcher,
} from "./incoming/group-dispatcher.ts";
export {
  /** @deprecated Internal, with no replacement. */ ASKS_NOTE,
} from "./outgoing/call-parent.ts";
export type {
  /** @deprecated Use `ReplayedResponse`. */ ReplayedResponse as ReplayedAnswer,
} from "./recording/replay.ts";
export {
  /** @deprecated Internal, with no replacement. */ MessagePump,
  /** @deprecated Internal, with no replacement. */ sourceOf,
  /** @deprecated Internal, with no replacement. */ type PumpEvents,
} from "./service/message-pump.ts";
export {
  /** @deprecated Internal, with no replacement. */ MessageQueue,
} from "./service/message-queue.ts";
export {
  /** @deprecated Internal, with no replacement. */ openFilesLimit,
} from "./socket/open-files.ts";
export {
  /** @deprecated Internal, with no replacement. */ readIntoMemory,
} from "./socket/read-memory.ts";
export { /** @deprecated Internal, with no replacement. */ readCertificates } from "./tls/pem.ts";
export {
  /** @deprecated Internal, with no replacement. */ forgetAbort,
  /** @deprecated Internal, with no replacement. */ listenForAbort,
  /** @deprecated Internal, with no replacement. */ type AbortListener,
} from "./util/abort-listeners.ts";
export {
  /** @deprecated Internal, with no replacement. */ PING_COMMAND,
  /** @deprecated Internal, with no replacement. */ HEADER_BYTES,
} from "./wire/frame.ts";
export type {
  /** @deprecated Use `ResponseCode`. */ ResponseCode as AnswerCode,
} from "./wire/response-code.ts";
