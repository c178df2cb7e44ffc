import { boundedMessage, jsonResponse, type JsonResponse } from "./response.ts";

/** The codes of the HTTP layer's own rejections, and their statuses. */
export const HTTP_REJECTIONS = {
  DT_HTTP_REQUEST: 400,
  DT_HTTP_LOGIN: 401,
  DT_HTTP_NOT_PRIVATE: 403,
  DT_HTTP_CERTIFICATE: 403,
  DT_HTTP_ORIGIN: 403,
  DT_HTTP_DENIED: 403,
  DT_HTTP_TOKEN: 403,
  DT_HTTP_PATH: 404,
  DT_HTTP_KEY_ABSENT: 404,
  DT_HTTP_STORE_ABSENT: 404,
  DT_HTTP_NO_RELEASE: 404,
  DT_HTTP_METHOD: 405,
  DT_HTTP_FORMAT: 406,
  DT_HTTP_TOO_SLOW: 408,
  DT_HTTP_CHANGED: 409,
  DT_HTTP_ENCODING: 415,
  DT_HTTP_HOST: 421,
  DT_HTTP_LOGIN_LIMIT: 429,
  DT_HTTP_HEADERS_TOO_LARGE: 431,
  DT_HTTP_BUSY: 503,
  DT_HTTP_STARTING: 503,
  DT_HTTP_NO_QUORUM: 503,
} as const;

export type HttpRejection = keyof typeof HTTP_REJECTIONS;

/** An error thrown by a request handler. All its contents are sent to the client. */
export class HttpError extends Error {
  override readonly name = "HttpError" as const;
  readonly code: HttpRejection;
  readonly headers: Readonly<Record<string, string>>;
  /** Additional fields of the JSON body, besides `code` and `message`. */
  readonly facts: object;

  constructor(
    code: HttpRejection,
    message: string,
    headers: Readonly<Record<string, string>> = {},
    facts: object = {},
  ) {
    super(boundedMessage(message));
    this.code = code;
    this.headers = headers;
    this.facts = facts;
  }

  toResponse(): JsonResponse {
    const { code, message, facts, headers } = this;
    const body = { code, message, mayHaveExecuted: false, ...facts };
    return jsonResponse(HTTP_REJECTIONS[code], body, headers);
  }
}
