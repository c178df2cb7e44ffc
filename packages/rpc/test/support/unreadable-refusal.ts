import { encodeRejection } from "../../src/handshake/handshake-frame.ts";
import { Status } from "../../src/index.ts";

/** The refusal of a handshake whose code is no UTF-8. */
export function unreadableRefusal(): Buffer {
  const bytes = encodeRejection(1, { status: Status.denied, code: "NO", message: "why" });
  bytes[bytes.indexOf("NO")] = 0xff;
  return bytes;
}
