import type { MessageCodec } from "@dt/codec";
import { WATCH_OPS } from "./watch-request.ts";

/** As the server has written them; the client reads them where they lie. */
const MESSAGES: MessageCodec<Buffer> = {
  encode: (bytes) => ({ finish: () => bytes }),
  decode: (bytes) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength),
};

/** The stream of a client's watches, as a service for those who open streams. */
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
