import type { IncomingMessage } from "node:http";
import type { FreshAcl, Caller } from "@dt/cluster/internal";
import { HttpError } from "../http-error.ts";
import type { Login } from "./session-login.ts";

/** Somebody who asks, and what decides what he may. */
export interface Admitted {
  readonly caller: Caller;
  readonly rights: FreshAcl;
}

/** Says who asks for something of the configuration tree. */
export class Admission {
  readonly #login: Login;
  /** Null until this node knows who has which. */
  #rights: FreshAcl | null = null;

  constructor(login: Login) {
    this.#login = login;
  }

  open(rights: FreshAcl): void {
    this.#rights = rights;
  }

  async admit(request: IncomingMessage): Promise<Admitted> {
    const identity = await this.#login.identify(request);
    const rights = this.#rights;
    if (rights === null) {
      throw new HttpError("DT_HTTP_STARTING", "the node starts", { "Retry-After": "1" });
    }
    await rights.renew();
    const { remoteAddress, remotePort } = request.socket;
    return { caller: { identity, address: `${remoteAddress}:${remotePort}` }, rights };
  }
}
