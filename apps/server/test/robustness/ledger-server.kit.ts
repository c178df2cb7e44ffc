// The server, with the deployed version of the ledger service.
import { existsSync, readFileSync } from "node:fs";
import { serviceKind } from "@dt/service";
import { registerGroupKind, runServer } from "../../src/index.ts";
import { ledgerOf, versionFile } from "./ledger.ts";

const file = versionFile(process.argv.at(-1) ?? "");
const ledger = ledgerOf(existsSync(file) ? Number(readFileSync(file, "utf8")) : 1);
registerGroupKind(ledger.name, serviceKind(ledger));

process.exitCode = await runServer(process.argv.slice(2));
