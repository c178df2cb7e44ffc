export interface HttpResponse {
  readonly status: number;
  /** An iterable is streamed with backpressure. */
  readonly body: string | Uint8Array | AsyncIterable<string>;
  /** Default: plain text. */
  readonly contentType?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Sent even if the memory budget is exhausted. */
  readonly isEssential?: boolean;
  /** The code of an error response. */
  readonly code?: string;
}

export interface JsonResponse extends HttpResponse {
  readonly body: string;
}

const MAX_MESSAGE_CHARACTERS = 4096;

/** Truncates an error message, which may quote the request. */
export function boundedMessage(message: string): string {
  return message.length > MAX_MESSAGE_CHARACTERS
    ? `${message.slice(0, MAX_MESSAGE_CHARACTERS).toWellFormed()}…`
    : message;
}

export function jsonResponse(
  status: number,
  value: object,
  headers: Readonly<Record<string, string>> = {},
): JsonResponse {
  const contentType = "application/json; charset=utf-8";
  const code = status >= 400 && "code" in value ? { code: String(value.code) } : {};
  return { status, body: `${JSON.stringify(value)}\n`, contentType, headers, ...code };
}
