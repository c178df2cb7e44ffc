import { isUserActive } from "./user-activity.ts";

/** The browser cannot reach the node that served the console. */
export const OFFLINE = "DT_CONSOLE_OFFLINE";

/** An error response from the server. */
export class ApiError extends Error {
  override readonly name = "ApiError";
  readonly code: string;
  readonly status: number;
  readonly timeMs: number = Date.now();

  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

export function asApiError(error: unknown): ApiError {
  return error instanceof ApiError ? error : new ApiError(0, "error", String(error));
}

export interface User {
  /** Empty if authentication is off. */
  readonly user: string;
  readonly token: string;
  /** The user is not an administrator. */
  readonly isRestricted?: boolean;
}

/** Window event for a request that was rejected because the user is not logged in. */
export const LOGGED_OUT = "dt-logged-out";
export const LOGGED_IN = "dt-logged-in";

/** Longer than the node's own limits, whose errors say more. */
const TIMEOUT_MS = 35_000;
/** The node needs no other node for this. */
const LOG_OUT_MS = 5000;
const SESSION = "/console/session";
let isEnded = false;
let userName = "";
let isRestricted = false;

export function isUserRestricted(): boolean {
  return isRestricted;
}

export function hasSessionEnded(): boolean {
  return isEnded;
}

/** CSRF token, sent with every request. Other origins cannot read it. */
let token = "";

/** Sent with every request, so that the polls after one click on Reveal get one audit record. */
let revealId = "";

export function beginReveal(): void {
  revealId = Math.random().toString(36).slice(2);
}

export interface Request {
  readonly method?: "GET" | "PUT" | "POST" | "DELETE";
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: BodyInit;
  readonly timeoutMs?: number;
}

/** Makes a path of the node relative to the page, because a proxy may serve the node under a prefix. */
export function addressOf(path: string): string {
  return path.startsWith("/") ? `..${path}` : path;
}

/** Sends a request. Throws an `ApiError`. If the session has ended, a read waits for the next login. */
export async function ask<T>(path: string, request: Request = {}): Promise<T> {
  const sender = userName;
  const headers = {
    // Background polling must not keep the session alive.
    "Dt-Console": isUserActive() ? "1" : "idle",
    "Dt-Token": token,
    "Dt-Reveal": revealId,
    ...request.headers,
  };
  const { timeoutMs = TIMEOUT_MS, ...init } = request;
  const signal = AbortSignal.timeout(timeoutMs);
  const [response, text] = await fetch(addressOf(path), { ...init, headers, signal })
    .then(async (received) => [received, await received.text()] as const)
    .catch(() => {
      const within = signal.aborted ? ` within ${timeoutMs / 1000} s` : "";
      throw new ApiError(0, OFFLINE, `the node does not respond${within}`);
    });
  if (response.ok && !isPage(text)) {
    return JSON.parse(text) as T;
  }
  if (response.status === 401 && headers["Dt-Token"] === token) {
    isEnded = token !== "";
    window.dispatchEvent(new Event(LOGGED_OUT));
  }
  if (response.status === 401 && token !== "" && path !== SESSION) {
    if (request.method !== undefined) {
      throw new ApiError(401, "HTTP 401", "the session had ended, so nothing was changed");
    }
    if (isEnded) {
      await new Promise((resolve) => window.addEventListener(LOGGED_IN, resolve, { once: true }));
    }
    if (userName === sender) {
      return ask(path, request);
    }
  }
  throw toApiError(response.status, text);
}

function toApiError(status: number, text: string): ApiError {
  try {
    const { code, message } = JSON.parse(text) as {
      readonly code: string;
      readonly message: string;
    };
    return new ApiError(status, code, message);
  } catch {
    if ([502, 503, 504].includes(status)) {
      return new ApiError(status, OFFLINE, `the node is unreachable (HTTP ${status} from a proxy)`);
    }
    const message = isPage(text) ? "a proxy responded instead of the node" : text;
    return new ApiError(status, `HTTP ${status}`, message);
  }
}

function isPage(text: string): boolean {
  return /^\s*</u.test(text);
}

/** Returns the user as whom the browser is logged in, which another tab may have changed. */
export function findUser(): Promise<User> {
  return ask(SESSION);
}

export function logIn(user: string, password: string): Promise<User> {
  const bytes = new TextEncoder().encode(`${user}:${password}`);
  const credentials = btoa(String.fromCharCode(...bytes));
  const headers = { Authorization: `Basic ${credentials}` };
  return ask(SESSION, { method: "POST", headers });
}

export async function logOut(): Promise<void> {
  await ask(SESSION, { method: "DELETE", timeoutMs: LOG_OUT_MS });
  token = "";
}

/** Sends all further requests as this user. */
export function continueAs(user: User): void {
  ({ token, user: userName, isRestricted = false } = user);
  isEnded = false;
  window.dispatchEvent(new Event(LOGGED_IN));
}

/**
 * Returns the URL of a request about a key, a namespace or a topic. The name is a parameter, because browsers and proxies
 * resolve the segments "." and ".." of a path.
 */
export function urlFor(
  path: string,
  key: string,
  parameters: Readonly<Record<string, string>> = {},
): string {
  return `${path}?${new URLSearchParams({ key, ...parameters }).toString()}`;
}
