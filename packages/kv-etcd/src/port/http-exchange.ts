import type {
  IncomingHttpHeaders,
  IncomingMessage,
  OutgoingHttpHeaders,
  ServerResponse,
} from "node:http";
import type { IncomingHttpHeaders as Http2Headers, ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import type { Readable, Writable } from "node:stream";
import type { Plain } from "../protocol/messages.ts";

/** A request and its response, over HTTP/1.1 or HTTP/2. */
export interface HttpExchange {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly socket: Socket;
  readonly body: Readable;
  readonly response: Writable & { readonly headersSent: boolean };
  /** The connection or HTTP/2 stream, which has the idle timeout. */
  readonly transport: { setTimeout(ms: number): unknown; destroy(error: Error): unknown };
  writeHead(status: number, headers: OutgoingHttpHeaders): void;
}

export function overHttp1(body: IncomingMessage, response: ServerResponse): HttpExchange {
  const { method = "", url = "", headers, socket } = body;
  return {
    method,
    url,
    headers,
    socket,
    body,
    response,
    transport: socket,
    writeHead: (status, fields) => void response.writeHead(status, fields),
  };
}

export function overHttp2(
  stream: ServerHttp2Stream,
  given: Http2Headers,
  socket: Socket,
): HttpExchange {
  const { ":method": method = "", ":path": url = "", ":authority": host = given.host } = given;
  return {
    method,
    url,
    headers: { ...given, host },
    socket,
    body: stream,
    response: stream,
    transport: stream,
    writeHead(status, fields) {
      if (!stream.closed && !stream.destroyed) {
        stream.respond({ ":status": status, ...fields });
      }
    },
  };
}

export function sendJson(
  exchange: HttpExchange,
  status: number,
  body: Plain,
  headers: OutgoingHttpHeaders = {},
): void {
  exchange.writeHead(status, { "content-type": "application/json", ...headers });
  // HTTP/2 ends the response to a HEAD request with its headers.
  if (!exchange.response.writableEnded) {
    exchange.response.end(JSON.stringify(body));
  }
}
