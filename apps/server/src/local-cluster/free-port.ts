import { createServer } from "node:net";
import { ServerError } from "@dt/cluster";

const LAST_PORT = 0xffff;

/** Returns the first free port from `from` on that is not in `except`. */
export async function findFreePort(
  host: string,
  from: number,
  except: ReadonlySet<number>,
): Promise<number> {
  for (let port = from; port <= LAST_PORT; port++) {
    if (!except.has(port) && (await isFree(host, port))) {
      return port;
    }
  }
  throw new ServerError({ code: "DT_SERVER_NO_PORT", host, from });
}

function isFree(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}
