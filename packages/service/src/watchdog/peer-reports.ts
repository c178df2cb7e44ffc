import { ignore, messageOf } from "@dt/codec/internal";
import {
  type ByteWriter,
  certificateCredentials,
  type ClientCredentials,
  type ClientTls,
  RpcClient,
  scramCredentials,
  tokenCredentials,
} from "@dt/rpc";
import { type CredentialSource, sharedLookup } from "@dt/rpc/internal";
import { InspectCommand } from "../inspection/protocol.ts";
import type { SlowCall, WatchedReplica } from "./protocol.ts";

const TIMEOUT_MS = 2000;

/** Reports one slow call to the other members, on connections of the watchdog's thread. */
export class PeerReports {
  readonly #groupId: number;
  readonly #clients: readonly RpcClient[];
  #newest = "";

  constructor({ groupId, peers, tls, login }: WatchedReplica) {
    const options = {
      ...(tls && { tls: withBuffers(tls) }),
      ...(login && { auth: credentialsOf(login) }),
    };
    this.#groupId = groupId;
    this.#clients = peers.map(
      (address) => new RpcClient({ lookup: sharedLookup, ...options, address }),
    );
  }

  /** Resolves with the error of each member that did not take the report. Closes the connections once the call has returned. */
  async send(call: SlowCall): Promise<string[]> {
    // A report that has waited for a connection must not replace a later one.
    this.#newest = JSON.stringify(call);
    const encode = (writer: ByteWriter): void => writer.utf8(this.#newest);
    const results = await Promise.allSettled(
      this.#clients.map(async (client) => {
        await client.awaitConnection({ signal: AbortSignal.timeout(TIMEOUT_MS) });
        await client.call(InspectCommand.slowCall, this.#groupId, TIMEOUT_MS, encode, null, ignore);
      }),
    );
    if (call.state === "returned") {
      await Promise.all(this.#clients.map((client) => client.close()));
    }
    return results.flatMap((each) => (each.status === "rejected" ? messageOf(each.reason) : []));
  }
}

/** A Buffer arrives from another thread as a Uint8Array. */
function withBuffers(tls: ClientTls): ClientTls {
  const restore = (value: unknown): unknown =>
    value instanceof Uint8Array ? Buffer.from(value) : value;
  return Object.fromEntries(
    Object.entries(tls).map(([name, value]) => [
      name,
      Array.isArray(value) ? value.map(restore) : restore(value),
    ]),
  );
}

function credentialsOf(login: CredentialSource): ClientCredentials {
  if (login.kind === "scram") {
    return scramCredentials(login.user, login.password);
  }
  return login.kind === "token"
    ? tokenCredentials(login.token, { allowPlaintext: login.allowPlaintext })
    : certificateCredentials();
}
