import type { IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { HttpError } from "./http-error.ts";

const WITH_PORT = /^(?<name>\[[^\]]*\]|[^:]*)(?::(?<port>\d*))?$/u;
/** Ports that browsers omit. */
const DEFAULT_PORTS: ReadonlySet<string> = new Set(["80", "443"]);

/**
 * Rejects requests that foreign web pages make a browser send. The `Host` header reveals DNS rebinding, and `Origin`
 * reveals other pages. An IP address in `Host` is safe, because no foreign page is served from this node's address.
 */
export class HostGuard {
  /** In lower case. */
  readonly #names: ReadonlySet<string>;
  /** Whether this port's certificate covers the name. */
  readonly #isCertified: (name: string) => boolean;
  /** Where a user can allow another name. */
  readonly #setting: string;

  constructor(
    names: Iterable<string>,
    isCertified: (name: string) => boolean,
    setting: string = "http.allowedHosts in the node's configuration",
  ) {
    this.#setting = setting;
    this.#names = new Set(Array.from(names, (name) => name.toLowerCase()));
    this.#isCertified = isCertified;
  }

  /** Throws DT_HTTP_HOST or DT_HTTP_ORIGIN. */
  check({ headers: { host, origin } }: Pick<IncomingMessage, "headers">): void {
    // Browsers always send a host.
    if (host !== undefined && !this.#knows(host)) {
      const advice = `add it to ${this.#setting}`;
      throw new HttpError("DT_HTTP_HOST", `the host ${host} is not allowed: ${advice}`);
    }
    if (origin !== undefined && !isSameSite(origin, host ?? "")) {
      const message = `a page from ${origin} may not send requests to ${host ?? "this node"}`;
      throw new HttpError("DT_HTTP_ORIGIN", message);
    }
  }

  #knows(host: string): boolean {
    const name = splitHost(host)?.name ?? "";
    return (
      isIP(name.replaceAll(/[[\]]/gu, "")) !== 0 ||
      name === "localhost" ||
      name.endsWith(".localhost") ||
      this.#names.has(name) ||
      this.#isCertified(name)
    );
  }
}

/** Compares name and port but not the scheme, because a proxy may terminate TLS. */
function isSameSite(origin: string, host: string): boolean {
  const [, address = ""] = /^https?:\/\/(.*)$/u.exec(origin) ?? [];
  const [page, asked] = [splitHost(address), splitHost(host)];
  return page !== null && asked !== null && page.name === asked.name && page.port === asked.port;
}

function splitHost(host: string): { readonly name: string; readonly port: string } | null {
  const { name = "", port = "" } = WITH_PORT.exec(host.toLowerCase())?.groups ?? {};
  const bare = name.endsWith(".") ? name.slice(0, -1) : name;
  return bare === "" ? null : { name: bare, port: DEFAULT_PORTS.has(port) ? "" : port };
}
