import { encodeRejection } from "../../src/handshake/handshake-frame.ts";
import { Status } from "../../src/index.ts";

/** A handshake rejection whose code is not valid UTF-8. */
export function unreadableRejection(): Buffer {
  const bytes = encodeRejection(1, { status: Status.denied, code: "NO", message: "why" });
  bytes[bytes.indexOf("NO")] = 0xff;
  return bytes;
}
