import { RpcClient, type ClientOptions } from "@dt/rpc";
import { addressText } from "../../core/membership/address-text.ts";

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export type LinkOptions = Omit<ClientOptions, "address">;

/** One node as a client reaches it: the address and the connection that keeps itself up. */
export class Link {
  readonly endpoint: Endpoint;
  readonly name: string;
  readonly client: RpcClient;
  /** Calls that were answered; shows that the node is not hanging. */
  answers = 0;

  /** `serverName` is the name that the certificate is for, where the endpoint is one of its addresses. */
  constructor(endpoint: Endpoint, options: LinkOptions, serverName: string | null = null) {
    this.endpoint = endpoint;
    this.name = addressText(endpoint);
    const { tls } = options;
    const named = tls === undefined || serverName === null ? {} : { tls: { serverName, ...tls } };
    this.client = new RpcClient({
      ...options,
      ...named,
      address: { host: endpoint.host, port: endpoint.port },
    });
  }
}
