// The server, with the deployed version of the ledger service.
import { subscribe } from "node:diagnostics_channel";
import { existsSync, readFileSync } from "node:fs";
import { Socket } from "node:net";
import { serviceKind } from "@dt/service";
import { registerGroupKind, runServer } from "../../src/index.ts";
import { ledgerOf, versionFile } from "./ledger.ts";

const file = versionFile(process.argv.at(-1) ?? "");
const ledger = ledgerOf(existsSync(file) ? Number(readFileSync(file, "utf8")) : 1);
registerGroupKind(ledger.name, serviceKind(ledger));

// SIGUSR2 resets the connections that any port has accepted.
const sockets = new Set<Socket>();
subscribe("net.server.socket", (message) => {
  const { socket } = message as { socket: Socket };
  sockets.add(socket.once("close", () => sockets.delete(socket)));
});
// If a socket is reset during its shutdown, Node reports EINVAL and can never exit. A TLS socket does not tell its parent of the shutdown.
const end = Reflect.get(Socket.prototype, "end") as (...args: unknown[]) => Socket;
Socket.prototype.end = function (this: Socket, ...args: unknown[]): Socket {
  sockets.delete(Reflect.get(this, "_parent") ?? this);
  return end.apply(this, args);
};
process.on("SIGUSR2", () => {
  process.stderr.write(`reset ${sockets.size} connections\n`);
  sockets.forEach((socket) => socket.destroyed || socket.resetAndDestroy());
});

process.exitCode = await runServer(process.argv.slice(2));
