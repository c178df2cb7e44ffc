// The build bundles this module, so that an installed dt does not depend on grpc-js. Load it through peers/grpc.ts.
export { Client, credentials, Server, ServerCredentials } from "@grpc/grpc-js";
