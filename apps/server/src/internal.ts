// For the other packages of this repository. These names can change in any release.
export { findFreePort } from "./local-cluster/free-port.ts";
export { serverEnvironment } from "./process/node-flags.ts";
