import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { onLauncherMessage } from "../process/launcher.ts";

/** From the launcher: what this process sends to these ports does not arrive until it is told others. */
export interface CutMessage {
  readonly type: "cut";
  readonly ports: readonly number[];
}

/**
 * Lets the launcher of a local cluster cut the links between its nodes. Every node dials the others to send to them; what it
 * sends is held back without an error, as when a network loses everything. Connections with TLS are not seen.
 */
export function applyLinkCuts(): void {
  const sockets = new Set<Socket>();
  let ports: readonly number[] = [];
  const adjust = (socket: Socket): void => {
    const isCut = ports.includes(socket.remotePort ?? 0);
    if (isCut && socket.writableCorked === 0) {
      socket.cork();
      // It would send what was held back.
      socket.end = () => socket.destroy();
    } else if (!isCut && Object.hasOwn(socket, "end")) {
      Reflect.deleteProperty(socket, "end");
      socket.uncork();
    }
  };
  subscribe("net.client.socket", (message) => {
    const { socket } = message as { readonly socket: Socket };
    sockets.add(socket);
    socket.prependOnceListener("connect", () => adjust(socket));
    socket.once("close", () => sockets.delete(socket));
  });
  onLauncherMessage((message) => {
    if (isCutMessage(message)) {
      ({ ports } = message);
      sockets.forEach(adjust);
    }
  });
}

function isCutMessage(message: unknown): message is CutMessage {
  return (
    typeof message === "object" && message !== null && "type" in message && message.type === "cut"
  );
}
