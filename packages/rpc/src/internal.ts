// For the other packages of this repository. These names can change in any release.
export { CREDENTIAL_SOURCES, type CredentialSource } from "./auth/credential-sources.ts";
export { linkOptionsOf } from "./auth/login-options.ts";
export { isPermanentFailure } from "./client.ts";
export { withMethod } from "./errors.ts";
export { ErrorLog } from "./logging/error-log.ts";
export { RepeatLog } from "./logging/repeat-log.ts";
export { Reservation } from "./reservation.ts";
export { Lane, pace, scheduler } from "./scheduler.ts";
export { RAW, TextCodec } from "./service/typed-message.ts";
export { PortListener } from "./socket/port-listener.ts";
export { TlsStallError } from "./handshake/dial.ts";
export { createLookup, sharedLookup } from "./socket/shared-lookup.ts";
export { relayedBy } from "./tunnel/relay.ts";
export { Capability } from "./wire/capabilities.ts";
