import { RpcError } from "../errors.ts";
import { Dial, type DialDeps } from "../handshake/dial.ts";
import { acceptEveryone } from "../handshake/handshake.ts";
import { announcing, describeAddress } from "../options.ts";
import { Capability } from "../wire/capabilities.ts";
import { relayedBy, tunnelRequest } from "./relay.ts";

/** A firewall may drop packets without an error, so the tunnel does not wait for the direct attempt to time out. */
const HEAD_START_MS = 500;

/** How to connect to the server that relays a tunnel. */
export type Gateway = Pick<DialDeps, "options" | "secureContext">;

/**
 * One connection attempt that uses a tunnel if the address is unreachable. TLS and the login run inside the tunnel, so the
 * gateway gains no trust. If both ways fail, the error is that of the direct one, unless the server has rejected the client.
 */
export class FallbackDial {
  readonly #deps: DialDeps;
  readonly #gateway: Gateway;
  readonly #running = new Set<Dial>();
  /** Null once the tunnel has been started, or is no longer needed. */
  #timer: NodeJS.Timeout | null;
  #error: RpcError | null = null;
  #hasSucceeded = false;

  constructor(deps: DialDeps, gateway: Gateway) {
    this.#deps = deps;
    this.#gateway = gateway;
    const direct = this.#dial(deps, deps.onDone, (error) => {
      this.#error = this.#error === null || isUnreachable(this.#error) ? error : this.#error;
      if (isUnreachable(error)) {
        this.#startTunnel();
      } else {
        this.abort();
      }
    });
    this.#timer = setTimeout(() => direct.isConnecting && this.#startTunnel(), HEAD_START_MS);
  }

  abort(): void {
    this.#stopTimer();
    this.#running.forEach((dial) => dial.abort());
  }

  #startTunnel(): void {
    if (this.#timer === null) {
      return;
    }
    this.#stopTimer();
    const { options, secureContext } = this.#gateway;
    const request = tunnelRequest(describeAddress(this.#deps.options.address));
    const outer = {
      options: announcing(options, request),
      secureContext,
      onHandshake: acceptEveryone,
    };
    this.#dial(outer, (tunnel, { capabilities, nodeId }) => {
      // A load balancer may have chosen a server without tunnels.
      if (!capabilities.includes(Capability.tunnel)) {
        tunnel.destroy();
        return;
      }
      this.#dial(
        { ...this.#deps, options: announcing(this.#deps.options, relayedBy(nodeId)), tunnel },
        (socket, peer) => this.#deps.onDone(socket, { ...peer, isTunneled: true }),
        (error) => (this.#error = isUnreachable(error) ? this.#error : error),
      );
    });
  }

  #dial(
    deps: Omit<DialDeps, "onDone" | "onFailed">,
    onDone: DialDeps["onDone"],
    onFailed?: DialDeps["onFailed"],
  ): Dial {
    const isFinal = deps.options === this.#deps.options || deps.tunnel !== undefined;
    const dial: Dial = new Dial({
      ...deps,
      onDone: (socket, peer) => {
        this.#running.delete(dial);
        if (isFinal) {
          this.#hasSucceeded = true;
          this.abort();
        }
        onDone(socket, peer);
        this.#failIfLast();
      },
      onFailed: (error) => {
        this.#running.delete(dial);
        onFailed?.(error);
        this.#failIfLast();
      },
    });
    this.#running.add(dial);
    return dial;
  }

  #failIfLast(): void {
    if (this.#running.size === 0 && !this.#hasSucceeded) {
      this.#deps.onFailed(this.#error ?? new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }));
    }
  }

  #stopTimer(): void {
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
  }
}

function isUnreachable({ code }: RpcError): boolean {
  return code === "DT_RPC_CONNECT" || code === "DT_RPC_CONNECT_TIMEOUT";
}
