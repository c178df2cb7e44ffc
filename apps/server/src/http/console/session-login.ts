import type { IncomingMessage } from "node:http";
import { TLSSocket } from "node:tls";
import type { AuthIdentity } from "@dt/rpc";
import { HttpError } from "../http-error.ts";
import type { HttpLogin } from "../http-login.ts";
import { jsonResponse, type HttpResponse } from "../response.ts";
import type { Route } from "../route.ts";
import { cookieName, Sessions, type Session } from "./sessions.ts";

/** Authenticates a request. */
export type Login = Pick<HttpLogin, "identify">;

/** Marks the console's requests, so that its own form asks for the password instead of the browser's dialog. */
const CONSOLE_HEADER = "dt-console";
const TOKEN_HEADER = "dt-token";

/** Adds browser sessions to the other login methods. */
export class SessionLogin implements Login {
  readonly #login: Login;
  readonly #isAdmin: (identity: AuthIdentity) => boolean;
  readonly #sessions = new Sessions();

  constructor(login: Login, isAdmin: (identity: AuthIdentity) => boolean) {
    this.#isAdmin = isAdmin;
    this.#login = login;
  }

  get route(): Route {
    return {
      GET: ({ request }) => this.#show(request),
      POST: ({ request }) => this.#begin(request),
      DELETE: ({ request }) => this.#end(request),
    };
  }

  async identify(request: IncomingMessage): Promise<AuthIdentity> {
    const session = request.headers.authorization === undefined ? this.#find(request) : null;
    return session?.identity ?? this.#identifyAnew(request);
  }

  endAll(): void {
    this.#sessions.endAll();
  }

  /** Throws DT_HTTP_TOKEN for a write without the session's CSRF token, and DT_HTTP_LOGIN for a page of another session. */
  #find(request: IncomingMessage): Session | null {
    const session = this.#sessions.find(request);
    const { [TOKEN_HEADER]: token = "" } = request.headers;
    // The tabs of a browser share the cookie, so it may belong to a later login than the page.
    if (token !== "" && token !== session?.token) {
      throw new HttpError("DT_HTTP_LOGIN", "the session of this page has ended");
    }
    const isRead = request.method === "GET" || request.method === "HEAD";
    if (session !== null && !isRead && request.headers[TOKEN_HEADER] !== session.token) {
      throw new HttpError("DT_HTTP_TOKEN", "the session token is missing: reload the page");
    }
    return session;
  }

  async #identifyAnew(request: IncomingMessage): Promise<AuthIdentity> {
    try {
      return await this.#login.identify(request);
    } catch (error) {
      if (error instanceof HttpError && request.headers[CONSOLE_HEADER] !== undefined) {
        const { "WWW-Authenticate": _asks, ...headers } = error.headers;
        throw new HttpError(error.code, error.message, headers, error.facts);
      }
      throw error;
    }
  }

  async #show(request: IncomingMessage): Promise<HttpResponse> {
    const session = this.#sessions.find(request);
    const identity = session?.identity ?? (await this.#identifyAnew(request));
    return jsonResponse(200, this.#describe(identity, session?.token ?? ""));
  }

  /** Starts a session for the password or token in `Authorization`. */
  async #begin(request: IncomingMessage): Promise<HttpResponse> {
    const session = this.#sessions.begin(await this.#identifyAnew(request));
    this.#endCurrent(request);
    const { identity, token } = session;
    return jsonResponse(200, this.#describe(identity, token), cookie(request, session.id));
  }

  #describe(identity: AuthIdentity, token: string): object {
    return { user: identity.name, token, ...(!this.#isAdmin(identity) && { isRestricted: true }) };
  }

  /** Ends the browser's session, whichever tab began it. It needs no token, because other origins cannot send a DELETE. */
  #end(request: IncomingMessage): HttpResponse {
    this.#endCurrent(request);
    return jsonResponse(200, {}, cookie(request, "", "; Max-Age=0"));
  }

  #endCurrent(request: IncomingMessage): void {
    const session = this.#sessions.find(request);
    if (session !== null) {
      this.#sessions.end(session);
    }
  }
}

function cookie(request: IncomingMessage, value: string, more = ""): Record<string, string> {
  const secure = request.socket instanceof TLSSocket ? "; Secure" : "";
  const rules = `Path=/; HttpOnly; SameSite=Strict${secure}${more}`;
  return { "Set-Cookie": `${cookieName(request)}=${value}; ${rules}` };
}
