import { randomBytes } from "node:crypto";
import type { IncomingMessage } from "node:http";
import type { AuthIdentity } from "@dt/rpc";

const IDLE_MS = 30 * 60_000;
const LONGEST_MS = 12 * 60 * 60_000;
/** Beyond this, the least recently used session ends. */
const MAX_SESSIONS = 1000;

/** A browser login. */
export interface Session {
  readonly id: string;
  readonly identity: AuthIdentity;
  /** CSRF token that every write must send. Other origins cannot read it. */
  readonly token: string;
  readonly endMs: number;
}

interface Entry {
  readonly session: Session;
  seenMs: number;
}

/** The browser sessions, in this node's memory. A session ends with the process, or after an idle timeout. */
export class Sessions {
  /** In order of use, most recent last. */
  #entries = new Map<string, Entry>();
  readonly #nowMs: () => number;

  constructor(nowMs: () => number = () => performance.now()) {
    this.#nowMs = nowMs;
  }

  begin(identity: AuthIdentity): Session {
    const nowMs = this.#nowMs();
    const [id, token] = [newSecret(), newSecret()];
    const session = { id, identity, token, endMs: nowMs + LONGEST_MS };
    this.#entries.set(id, { session, seenMs: nowMs });
    const [oldest] = this.#entries.keys();
    if (this.#entries.size > MAX_SESSIONS && oldest !== undefined) {
      this.#entries.delete(oldest);
    }
    return session;
  }

  /** Returns null if the session does not exist or has expired. */
  find(request: IncomingMessage): Session | null {
    const id = readCookie(request);
    const entry = this.#entries.get(id);
    if (entry === undefined) {
      return null;
    }
    const nowMs = this.#nowMs();
    if (nowMs >= entry.seenMs + IDLE_MS || nowMs >= entry.session.endMs) {
      this.#entries.delete(id);
      return null;
    }
    if (isUse(request)) {
      entry.seenMs = nowMs;
      this.#entries.delete(id);
      this.#entries.set(id, entry);
    }
    return entry.session;
  }

  end({ id }: Session): void {
    this.#entries.delete(id);
  }

  /** Ends all sessions, for when the users have been reloaded. */
  endAll(): void {
    this.#entries = new Map();
  }
}

/** An open page also polls while the user is away, which does not count as use. */
function isUse({ headers }: IncomingMessage): boolean {
  return headers["dt-console"] !== "idle" && headers.accept !== "text/event-stream";
}

function newSecret(): string {
  return randomBytes(24).toString("base64url");
}

/** Browsers send a cookie to every port of a host, so each node on a machine needs its own cookie name. */
export function cookieName({ socket }: IncomingMessage): string {
  return `dt-session-${socket.localPort}`;
}

function readCookie(request: IncomingMessage): string {
  const start = `${cookieName(request)}=`;
  const parts = (request.headers.cookie ?? "").split("; ");
  return parts.find((part) => part.startsWith(start))?.slice(start.length) ?? "";
}
