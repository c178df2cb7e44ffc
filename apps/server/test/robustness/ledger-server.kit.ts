// The server, with the deployed version of the ledger service.
import { subscribe } from "node:diagnostics_channel";
import { existsSync, readFileSync } from "node:fs";
import type { Socket } from "node:net";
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
process.on("SIGUSR2", () => {
  process.stderr.write(`reset ${sockets.size} connections\n`);
  sockets.forEach((socket) => socket.destroyed || socket.resetAndDestroy());
});

process.exitCode = await runServer(process.argv.slice(2));
