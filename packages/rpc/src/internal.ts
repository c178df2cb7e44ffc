// For the other packages of this repository. These names can change in any release.
export { linkOptionsOf } from "./auth/login-options.ts";
export { withMethod } from "./errors.ts";
export { RepeatLog } from "./logging/repeat-log.ts";
export { pace } from "./pace.ts";
export { Reservation } from "./reservation.ts";
