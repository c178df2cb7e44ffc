import type { IncomingMessage } from "node:http";
import type { AuthIdentity } from "@dt/rpc";
import {
  ClientLogins,
  isPrivate,
  LoginRejection,
  type NodeSecurity,
} from "../security/client-logins.ts";
import { HttpError } from "./http-error.ts";

const AUTHORIZATION = /^(?<scheme>basic|bearer) +(?<value>\S+)$/iu;
const BASIC = /^(?<user>[^:]*):(?<password>.*)$/su;

/**
 * Authenticates by the same rules as the native port: by password (`Basic`), token (`Bearer`) or
 * certificate, or anonymously if that is allowed.
 */
export class HttpLogin {
  readonly #logins: ClientLogins;

  constructor(security: () => NodeSecurity) {
    this.#logins = new ClientLogins(security);
  }

  /** Applies reloaded users and tokens. */
  reload(): void {
    this.#logins.reload();
  }

  /** Returns the caller's identity. Rejects with an `HttpError` if the native port would reject the caller. */
  async identify({ socket, headers }: IncomingMessage): Promise<AuthIdentity> {
    const logins = this.#logins;
    if (logins.lacksCertificate(socket)) {
      const message = "a trusted client certificate is required";
      throw new HttpError("DT_HTTP_CERTIFICATE", message);
    }
    const { authorization } = headers;
    if (!logins.areNeeded || authorization === undefined) {
      return known(await logins.withoutLogin(socket));
    }
    if (!isPrivate(socket)) {
      throw new HttpError("DT_HTTP_NOT_PRIVATE", "passwords and tokens are only accepted over TLS");
    }
    const { scheme = "", value = "" } = AUTHORIZATION.exec(authorization)?.groups ?? {};
    if (scheme.toLowerCase() === "bearer") {
      return known(await logins.byToken(socket, value));
    }
    const text = Buffer.from(value, "base64").toString("utf8");
    const { user = "", password = "" } = BASIC.exec(text)?.groups ?? {};
    return known(await logins.byPassword(socket, user, password).catch(toHttpError));
  }
}

function toHttpError(error: unknown): never {
  if (error instanceof LoginRejection) {
    const code = error.isBusy ? "DT_HTTP_BUSY" : "DT_HTTP_LOGIN_LIMIT";
    const seconds = String(Math.ceil(error.waitMs / 1000));
    throw new HttpError(code, error.message, { "Retry-After": seconds });
  }
  throw error;
}

function known(identity: AuthIdentity | null): AuthIdentity {
  if (identity === null) {
    const message = "a valid user and password, or a token, is required";
    const headers = { "WWW-Authenticate": 'Basic realm="dt", charset="UTF-8"' };
    throw new HttpError("DT_HTTP_LOGIN", message, headers);
  }
  return identity;
}
