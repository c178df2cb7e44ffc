import { CodedError } from "./util/coded-error.ts";
import { OptionChecker } from "./options/option-checker.ts";

/** The code and details of a `CodecError`. */
export type CodecFault =
  /**
   * A field extends beyond the input.
   * Remedy: Reject the input.
   */
  | {
      readonly code: "DT_CODEC_TRUNCATED";
      readonly wantedBytes: number;
      readonly leftBytes: number;
    }
  /**
   * `expectEnd` found bytes after the last field.
   * Remedy: Reject the input.
   */
  | { readonly code: "DT_CODEC_TRAILING_BYTES"; readonly leftBytes: number }
  /**
   * A number does not fit in a 32-bit message field.
   * Remedy: Fix the caller.
   */
  | { readonly code: "DT_CODEC_INT32_RANGE"; readonly value: number }
  /**
   * A 64-bit value is not a safe integer.
   * Remedy: Reject the input, or fix the caller.
   */
  | { readonly code: "DT_CODEC_UINT64_RANGE"; readonly value: string }
  /**
   * A varint is longer than ten bytes.
   * Remedy: Reject the input.
   */
  | { readonly code: "DT_CODEC_VARINT"; readonly offset: number }
  /**
   * The input is not valid UTF-8, or a string to write has a lone surrogate.
   * Remedy: Reject the input or the string.
   */
  | { readonly code: "DT_CODEC_UTF8"; readonly offset: number }
  /**
   * A write would exceed `maxBytes`.
   * Remedy: Flush the writer, or reject the message.
   */
  | {
      readonly code: "DT_CODEC_WRITER_FULL";
      readonly neededBytes: number;
      readonly maxBytes: number;
    }
  /**
   * A frame declares more than `maxFrameBytes`.
   * Remedy: Close the connection.
   */
  | {
      readonly code: "DT_CODEC_FRAME_TOO_LARGE";
      readonly frameBytes: number;
      readonly maxFrameBytes: number;
    }
  /**
   * A frame declares less than `minFrameBytes`.
   * Remedy: Close the connection.
   */
  | {
      readonly code: "DT_CODEC_FRAME_TOO_SMALL";
      readonly frameBytes: number;
      readonly minFrameBytes: number;
    }
  /**
   * The bytes are not a valid message of that type; see `cause`.
   * Remedy: Reject the request as invalid.
   */
  | { readonly code: "DT_CODEC_MESSAGE"; readonly reason: string; readonly offset: number }
  /**
   * No codec is registered for the type number.
   * Remedy: Reject the request as unsupported.
   */
  | { readonly code: "DT_CODEC_MESSAGE_TYPE"; readonly type: number }
  /**
   * Options are invalid.
   * Remedy: Fix `fault.problems`.
   */
  | {
      readonly code: "DT_CODEC_OPTIONS";
      readonly owner: string;
      readonly problems: readonly string[];
    };

/**
 * Thrown for bytes that cannot be decoded and for values that cannot be encoded. Match on `code`. Retrying
 * does not help. API misuse, such as releasing a slab twice, throws a RangeError or fails an assertion
 * instead.
 */
export class CodecError extends CodedError<CodecFault> {
  override readonly name = "CodecError" as const;

  constructor(fault: CodecFault, options?: ErrorOptions) {
    super(fault, describe(fault), false, options);
  }
}

/** Returns a checker that throws DT_CODEC_OPTIONS for the class named `owner`. */
export function checkerOf(owner: string): OptionChecker {
  return new OptionChecker(
    (problems) => new CodecError({ code: "DT_CODEC_OPTIONS", owner, problems }),
  );
}

function describe(fault: CodecFault): string {
  switch (fault.code) {
    case "DT_CODEC_TRUNCATED":
      return `expected ${fault.wantedBytes} bytes, but only ${fault.leftBytes} remain`;
    case "DT_CODEC_TRAILING_BYTES":
      return `${fault.leftBytes} trailing bytes after the last field`;
    case "DT_CODEC_INT32_RANGE":
      return `${fault.value} is out of range for a 32-bit field`;
    case "DT_CODEC_UINT64_RANGE":
      return `${fault.value} is not a safe integer in the range of the field`;
    case "DT_CODEC_VARINT":
      return `unterminated varint at offset ${fault.offset}`;
    case "DT_CODEC_UTF8":
      return `invalid UTF-8 at offset ${fault.offset}`;
    case "DT_CODEC_WRITER_FULL":
      return `${fault.neededBytes} bytes exceed the writer's limit of ${fault.maxBytes}`;
    case "DT_CODEC_FRAME_TOO_LARGE":
      return `frame of ${fault.frameBytes} bytes exceeds the limit of ${fault.maxFrameBytes}`;
    case "DT_CODEC_FRAME_TOO_SMALL":
      return `frame of ${fault.frameBytes} bytes is below the minimum of ${fault.minFrameBytes}`;
    case "DT_CODEC_MESSAGE":
      return `${fault.reason} at offset ${fault.offset}`;
    case "DT_CODEC_MESSAGE_TYPE":
      return `no codec for message type ${fault.type}`;
    case "DT_CODEC_OPTIONS":
      return `${fault.owner}: ${fault.problems.join("; ")}`;
  }
}
