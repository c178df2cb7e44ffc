import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { isRecord } from "@dt/codec/internal";
import { onLauncherMessage } from "../process/launcher.ts";
import { WriteDelay } from "./write-delay.ts";

/** The simulated faults of a process's outgoing connections. */
export interface LinkFaults {
  /** Writes to these ports are held back without an error, as in a network partition. */
  readonly ports: readonly number[];
  /** Writes to these ports arrive `ms` later. */
  readonly delay?: { readonly ports: readonly number[]; readonly ms: number };
}

/** From the launcher: the faults that apply until the next such message. */
export interface CutMessage extends LinkFaults {
  readonly type: "cut";
}

/** Tracks the connections that this process opens from now on. The returned function sets their faults. */
export function simulateLinks(): (faults: LinkFaults) => void {
  const sockets = new Set<Socket>();
  const delays = new WeakMap<Socket, WriteDelay>();
  let faults: LinkFaults = { ports: [] };
  const adjust = (socket: Socket): void => {
    const port = socket.remotePort ?? 0;
    const delayMs = faults.delay?.ports.includes(port) === true ? faults.delay.ms : 0;
    const delay = delays.get(socket);
    if (delay !== undefined) {
      delay.ms = delayMs;
    } else if (delayMs > 0) {
      delays.set(socket, new WriteDelay(socket, delayMs));
    }
    const isCut = faults.ports.includes(port);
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
  return (next) => {
    faults = next;
    sockets.forEach(adjust);
  };
}

/** Lets the launcher of a local cluster cut and delay links. Each node sends raft messages on connections that it opened. */
export function applyLinkFaults(): void {
  const setFaults = simulateLinks();
  onLauncherMessage((message) => {
    if (isCutMessage(message)) {
      setFaults(message);
    }
  });
}

function isCutMessage(message: unknown): message is CutMessage {
  return isRecord(message) && message["type"] === "cut";
}
