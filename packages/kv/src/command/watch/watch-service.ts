import type { MessageCodec } from "@dt/codec";
import { WATCH_OPS } from "./watch-request.ts";

/** Passes encoded messages through. The client parses them in place. */
const MESSAGES: MessageCodec<Buffer> = {
  encode: (bytes) => ({ finish: () => bytes }),
  decode: (bytes) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength),
};

/** The service definition that clients use to open the watch stream. */
export const WATCH_SERVICE = {
  name: "Tree",
  fullName: "dt.kv.Tree",
  methods: {
    watch: {
      name: "Watch",
      requestType: WATCH_OPS,
      requestStream: true,
      responseType: MESSAGES,
      responseStream: true,
    },
  },
} as const;
