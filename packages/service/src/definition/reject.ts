import { is, ANY } from "@dt/codec/internal";
import { checker, MAX_MESSAGE_LENGTH, Rejection, VALUE } from "../errors.ts";
import { encodeValue } from "./values.ts";

const MAX_DATA_BYTES = 16 << 10;
const CODE = is.matching(
  "up to 64 letters, digits and underscores that do not start with DT_",
  (code) => typeof code === "string" && /^(?!DT_)\w{1,64}$/u.test(code),
);

/**
 * Creates the error with which a method rejects its call: `throw reject("SEAT_TAKEN")`. The caller gets a `MethodError` with
 * this `code` and `data`. A code has up to 64 letters, digits and underscores, and must not start with DT_. The message is cut at 1,000
 * characters. Unless `data` is JSON of at most 16 KiB, the call fails with DT_SERVICE_VALUE.
 */
export function reject(
  code: string,
  message: string = "the call was rejected",
  options?: { readonly data?: unknown },
): Error {
  checker.checkOptions(options, { data: ANY });
  checker.check({ code, message }, { code: CODE, message: is.string });
  const data = encodeValue(options?.data, "the data of the rejection");
  return Buffer.byteLength(data) > MAX_DATA_BYTES
    ? new Rejection(VALUE, "the data of the rejection exceeds 16 KiB")
    : new Rejection(code, message.slice(0, MAX_MESSAGE_LENGTH), data === "" ? undefined : { data });
}
