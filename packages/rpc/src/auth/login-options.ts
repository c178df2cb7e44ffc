import { is, type OptionChecker } from "@dt/codec/internal";
import type { ClientTls } from "../tls/tls-options.ts";
import type { ClientCredentials } from "./mechanism.ts";
import { scramCredentials } from "./scram-client.ts";
import { tokenCredentials } from "./token.ts";

/** The TLS and login options of `connect` and `connectSettings`. To log in, pass `user` and `password`, or `token`, or `auth`. */
export interface LoginOptions {
  /** Connects with TLS. Default: no TLS. */
  readonly tls?: ClientTls | undefined;
  /** The user name for a SCRAM login. */
  readonly user?: string | undefined;
  /** The password of `user`. */
  readonly password?: string | undefined;
  /** A bearer token. It requires `tls`. */
  readonly token?: string | undefined;
  /** Other credentials of `dt/rpc`, such as `certificateCredentials()`. */
  readonly auth?: ClientCredentials | undefined;
}

/** Converts the options to those of a connection. `checker` throws if they conflict. */
export function linkOptionsOf(
  { tls, user, password, token, auth }: LoginOptions,
  checker: OptionChecker,
): { tls?: ClientTls; auth?: ClientCredentials } {
  checker.check({ tls }, { tls: is.optional(is.object) });
  if ((user === undefined) !== (password === undefined)) {
    checker.reject(["user, password: pass both or neither"]);
  }
  if ([user, token, auth].filter((login) => login !== undefined).length > 1) {
    checker.reject(["user, token, auth: pass only one"]);
  }
  const other = token === undefined ? auth : tokenCredentials(token);
  const login =
    user !== undefined && password !== undefined ? scramCredentials(user, password) : other;
  return { ...(tls && { tls }), ...(login && { auth: login }) };
}
