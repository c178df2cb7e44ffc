export interface HttpResponse {
  readonly status: number;
  /** An iterable is streamed with backpressure. */
  readonly body: string | Uint8Array | AsyncIterable<string>;
  /** Default: plain text. */
  readonly contentType?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface JsonResponse extends HttpResponse {
  readonly body: string;
}

export function jsonResponse(
  status: number,
  value: object,
  headers: Readonly<Record<string, string>> = {},
): JsonResponse {
  const contentType = "application/json; charset=utf-8";
  return { status, body: `${JSON.stringify(value)}\n`, contentType, headers };
}
