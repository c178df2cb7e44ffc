// Released names that users do not need. They keep working, and the API reference omits them.
export { LoginLimit, type LoginLimitOptions } from "./auth/login-limit.ts";
export { saslPrep } from "./auth/sasl-prep.ts";
export { Backoff } from "./connection/backoff.ts";
export { PROTOCOL_MAJOR, PROTOCOL_MINOR } from "./handshake/handshake-frame.ts";
export type { Rejection as Refusal } from "./handshake/peer.ts";
export { GroupDispatcher } from "./incoming/group-dispatcher.ts";
export { ASKS_NOTE } from "./outgoing/call-parent.ts";
export type { ReplayedResponse as ReplayedAnswer } from "./recording/replay.ts";
export { MessagePump, sourceOf, type PumpEvents } from "./service/message-pump.ts";
export { MessageQueue } from "./service/message-queue.ts";
export { openFilesLimit } from "./socket/open-files.ts";
export { readIntoMemory } from "./socket/read-memory.ts";
export { readCertificates } from "./tls/pem.ts";
export { forgetAbort, listenForAbort, type AbortListener } from "./util/abort-listeners.ts";
export { PING_COMMAND, HEADER_BYTES } from "./wire/frame.ts";
export type { ResponseCode as AnswerCode } from "./wire/response-code.ts";
