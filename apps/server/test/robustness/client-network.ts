import { AsyncLocalStorage } from "node:async_hooks";
import { Socket } from "node:net";
import { onTestFinished } from "vitest";
import { CLOSED_PORT } from "./one-address.ts";

/** Decides which ports the clients of this process can reach. It affects only the connections that are opened after this call. */
export function controlClientNetwork() {
  const exempt = new AsyncLocalStorage<true>();
  const open = new Map<Socket, number>();
  let blocked: readonly (number | null)[] = [];
  const connect = Reflect.get(Socket.prototype, "connect") as (...args: unknown[]) => Socket;
  Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
    const [options] = args.flat() as [{ port: number }];
    if (exempt.getStore() === undefined) {
      open.set(
        this.once("close", () => open.delete(this)),
        options.port,
      );
      if (blocked.includes(options.port)) {
        options.port = CLOSED_PORT;
      }
    }
    return connect.apply(this, args);
  };
  onTestFinished(() => void (Socket.prototype.connect = connect));
  return {
    /** Breaks the connections to these ports, and refuses new ones until the next call. */
    block(ports: readonly (number | null)[]): void {
      blocked = ports;
      const reset = Object.assign(new Error("the link is cut"), { code: "ECONNRESET" });
      open.forEach((port, socket) => ports.includes(port) && socket.destroy(reset));
    },
    /** Runs clients that are beside the blocked ports. */
    beyond: <T>(work: () => T): T => exempt.run(true, work),
  };
}
