#!/usr/bin/env node
import { existsSync } from "node:fs";

if (!existsSync(new URL("../dist", import.meta.url))) {
  process.stderr.write(
    "dt is not built yet: run npm start in its directory and wait until the cluster is ready\n",
  );
  process.exit(1);
}
if (Number.parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(
    `dt needs Node 26 or later, but this is Node ${process.versions.node} (${process.execPath}). ` +
      "Upgrade Node, or use the server archive, which includes it.\n",
  );
  process.exit(1);
}
if (process.argv[2] === "server") {
  const { prepareServerProcess } = await import("./../../server/dist/src/prepare-process.js");
  prepareServerProcess();
}
if (process.argv[2] === "bench") {
  const { continueWith, LARGE_HEAP, LARGE_NEW_SPACE } =
    await import("./../../server/dist/src/prepare-process.js");
  continueWith([LARGE_NEW_SPACE, ...(process.argv[3] === "log" ? LARGE_HEAP : [])]);
}
const { programFile } = await import("./../../server/dist/src/program-file.js");
const load = (module) => import(programFile(new URL(module, import.meta.url)));

if (process.argv[2] === "server" && process.argv[3] === "--config") {
  // A node would keep the code of all the other commands in memory.
  const { runServer } = await load("../../server/dist/src/run-server.js");
  process.exitCode = await runServer(process.argv.slice(3));
} else {
  const { main } = await load("../dist/src/main.js");
  // A failed benchmark has already set `process.exitCode`.
  process.exitCode = (await main(process.argv.slice(2))) || process.exitCode;
}
