import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { ServerProcess, writeConfig } from "./server-process.ts";

/** Simulates an installation without `@dt/console`. */
const WITHOUT_CONSOLE = `
  import { registerHooks } from "node:module";
  registerHooks({
    resolve(name, context, next) {
      if (name.startsWith("@dt/console")) {
        throw Object.assign(new Error("Cannot find " + name), { code: "ERR_MODULE_NOT_FOUND" });
      }
      return next(name, context);
    },
  });`;
const env = {
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(WITHOUT_CONSOLE)}`,
};

test("a server without the console package starts unless the console is enabled", async () => {
  const [port = 0, httpPort = 0] = await freePorts(2);
  const listen = { port: httpPort };
  const directory = scratchDirectory();
  const wrong = writeConfig(directory, port, { http: { listen, console: true } });
  const rejected = new ServerProcess(["--config", wrong], env);
  expect(await rejected.exit).toBe(2);
  expect(rejected.stderr).toContain("cannot serve the console without the package @dt/console");
  const plain = writeConfig(directory, port, { http: { listen, api: true } });
  const server = new ServerProcess(["--config", plain], env);
  await server.untilLogged("serving");
  server.kill("SIGTERM");
  expect(await server.exit).toBe(0);
});
