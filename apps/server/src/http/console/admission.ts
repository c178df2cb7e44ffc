import type { IncomingMessage } from "node:http";
import type { FreshAcl, Caller } from "@dt/cluster/internal";
import { HttpError } from "../http-error.ts";
import type { Login } from "./session-login.ts";

/** An authenticated caller and the ACL that applies to it. */
export interface Admitted {
  readonly caller: Caller;
  readonly acl: FreshAcl;
}

/** Authenticates requests for the configuration tree. */
export class Admission {
  readonly #login: Login;
  /** Null until the node has loaded the ACL. */
  #acl: FreshAcl | null = null;

  constructor(login: Login) {
    this.#login = login;
  }

  open(acl: FreshAcl): void {
    this.#acl = acl;
  }

  async admit(request: IncomingMessage): Promise<Admitted> {
    const identity = await this.#login.identify(request);
    const acl = this.#acl;
    if (acl === null) {
      throw new HttpError("DT_HTTP_STARTING", "the node is starting", { "Retry-After": "1" });
    }
    await acl.renew();
    const { remoteAddress, remotePort } = request.socket;
    return { caller: { identity, address: `${remoteAddress}:${remotePort}` }, acl };
  }
}
