import { programFile } from "@dt/server/prepare";
import type * as Grpc from "../grpc-js.ts";

const file = programFile(new URL("../grpc-js.js", import.meta.url));

/** grpc-js, loaded from its bundle. */
export const grpc = (await import(file)) as typeof Grpc;
