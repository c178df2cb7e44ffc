import { boundedMessage, jsonResponse, type JsonResponse } from "./response.ts";

/** The codes of the HTTP layer's own rejections, and their statuses. */
export const HTTP_REJECTIONS = {
  /** The request is malformed. */
  DT_HTTP_REQUEST: 400,
  /** The credentials are missing or wrong. */
  DT_HTTP_LOGIN: 401,
  /** A remote client sent credentials without TLS. Use HTTPS. */
  DT_HTTP_NOT_PRIVATE: 403,
  /** A trusted client certificate is required. */
  DT_HTTP_CERTIFICATE: 403,
  /** The request came from a web page on another host. */
  DT_HTTP_ORIGIN: 403,
  /** This console request requires an administrator, or permission on the topic. */
  DT_HTTP_DENIED: 403,
  /** The console's session token is missing. Reload the page. */
  DT_HTTP_TOKEN: 403,
  /** The path is unknown. The `/v1` paths require `http.api`. */
  DT_HTTP_PATH: 404,
  /** The key does not exist. */
  DT_HTTP_KEY_ABSENT: 404,
  /** The selected store does not exist. */
  DT_HTTP_STORE_ABSENT: 404,
  /** The namespace does not exist, or has no release for this instance. Keep the current settings. */
  DT_HTTP_NO_RELEASE: 404,
  /** The method is not supported. See the `Allow` header. */
  DT_HTTP_METHOD: 405,
  /** The format cannot represent the release. The message names the key. */
  DT_HTTP_FORMAT: 406,
  /** The request was not received in time. */
  DT_HTTP_TOO_SLOW: 408,
  /** The key has changed. Read it again, and retry with its `modRevision`. */
  DT_HTTP_CHANGED: 409,
  /** The body is compressed. Send it uncompressed. */
  DT_HTTP_ENCODING: 415,
  /** The host name is unknown. Add it to `http.allowedHosts`. */
  DT_HTTP_HOST: 421,
  /** Too many logins failed. Wait for `Retry-After`. */
  DT_HTTP_LOGIN_LIMIT: 429,
  /** The path and headers are too large. */
  DT_HTTP_HEADERS_TOO_LARGE: 431,
  /** The node is at a limit. Retry later. */
  DT_HTTP_BUSY: 503,
  /** The node is starting. Retry later, or use another node. */
  DT_HTTP_STARTING: 503,
  /**
   * With `allowStale`: the cluster has no quorum, and the node has no release or another one than the
   * client. Keep the current settings.
   */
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
