import { isUtf8 } from "node:buffer";

export const SHOWN_CHARACTERS = 2000;

/** Cuts a long text, and describes bytes that are no text. */
export function textOf(bytes: Buffer | null, maxLength: number = SHOWN_CHARACTERS): string | null {
  if (bytes === null) {
    return null;
  }
  if (!isUtf8(bytes)) {
    return `${bytes.length} bytes of binary data`;
  }
  const text = bytes.toString("utf8");
  const rest = text.length - maxLength;
  return rest > 0 ? `${text.slice(0, maxLength)}… and ${rest} more characters` : text;
}

/** Whether `textOf` cuts these bytes. */
export function isCut(bytes: Buffer | null, maxLength: number): boolean {
  return (
    bytes !== null &&
    bytes.length > maxLength &&
    isUtf8(bytes) &&
    bytes.toString("utf8").length > maxLength
  );
}
