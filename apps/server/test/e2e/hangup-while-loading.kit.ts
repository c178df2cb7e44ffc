// Preloaded into a server process. Sends a SIGHUP while the server's code is loading.
import { registerHooks } from "node:module";

registerHooks({
  load(url, context, nextLoad) {
    if (url.includes("/run-server")) {
      process.kill(process.pid, "SIGHUP");
    }
    return nextLoad(url, context);
  },
});
