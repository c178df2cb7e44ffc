import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { onLauncherMessage } from "../process/launcher.ts";

/** From the launcher: hold back all traffic to these ports until the next such message. */
export interface CutMessage {
  readonly type: "cut";
  readonly ports: readonly number[];
}

/**
 * Lets the launcher of a local cluster cut links between its nodes. Each node sends over connections that it dialed.
 * Its writes are held back without an error, as in a network partition. TLS connections are not affected.
 */
export function applyLinkCuts(): void {
  const sockets = new Set<Socket>();
  let ports: readonly number[] = [];
  const adjust = (socket: Socket): void => {
    const isCut = ports.includes(socket.remotePort ?? 0);
    if (isCut && socket.writableCorked === 0) {
      socket.cork();
      // `end` would flush the held data.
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
