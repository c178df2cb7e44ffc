import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { Endpoint } from "@dt/raft";
import { KvError } from "../errors.ts";
import {
  fromEntries,
  toJsonEntry,
  type EntryJson,
  type MarkJson,
  type StoredValues,
} from "../releases/values/stored-values.ts";
import { replaceFile } from "./replace-file.ts";

/** Content that the application has rejected, and that it does not load again. */
export interface Rejection {
  readonly hash: string;
  readonly reason: string;
}

/** A saved copy of the namespaces' state on the server. */
export interface KeptSettings {
  readonly revision: number;
  /** Milliseconds since the epoch. */
  readonly savedMs: number;
  readonly layers: readonly StoredValues[];
  /** The release of each namespace, or 0 for none. */
  readonly releases: readonly number[];
  /** The secret keys of all namespaces. */
  readonly secrets: readonly string[];
  /** The JSON Schema of each namespace, or null. */
  readonly schemas: readonly (object | null)[];
  readonly rejection?: Rejection | null;
  /** Null in a file of an earlier version. */
  readonly origin: CopyOrigin | null;
}

/** Where a copy comes from. */
export interface CopyOrigin {
  /** The cluster's ID, or null if no node has reported it. */
  readonly clusterId: string | null;
  /** The endpoints that the client was given. `openSettings` does not know them. */
  readonly endpoints?: readonly string[];
  /** For `dt config`: its description of the instance. */
  readonly instance?: string;
}

/** Returns the addresses as a `CopyOrigin` records them. */
export function originEndpoints(addresses: readonly Endpoint[]): string[] {
  return [...new Set(addresses.map(({ host, port }) => `${host.toLowerCase()}:${port}`))];
}

interface FileContent {
  readonly format: 1;
  readonly namespaces: readonly string[];
  readonly revision: number;
  readonly savedMs: number;
  /** Keys with their values in base64. */
  readonly layers: readonly (readonly (readonly [
    key: string,
    value: string | null,
    mark?: MarkJson,
    overriders?: readonly string[],
  ])[])[];
  readonly releases: readonly number[];
  /** Earlier versions omit these. */
  readonly secrets?: readonly string[];
  readonly schemas?: readonly (object | null)[];
  readonly origin?: CopyOrigin | null;
  readonly rejection?: Rejection | null;
}

/**
 * The local file that caches the last valid settings for when the cluster is unavailable. It
 * includes a hash of its content.
 */
export class SettingsFile {
  readonly #path: string;
  readonly #namespaces: readonly string[];
  /** The file was found to belong to other namespaces or another cluster, and has not been replaced. */
  isForeign = false;

  constructor(path: string, namespaces: readonly string[]) {
    this.#path = path;
    this.#namespaces = namespaces;
  }

  /**
   * Returns null if the file does not exist. Throws DT_KV_SETTINGS_FILE if it is corrupt or belongs
   * to other namespaces.
   */
  async read(): Promise<KeptSettings | null> {
    let text: string;
    try {
      text = await readFile(this.#path, "utf8");
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === "ENOENT") {
        return null;
      }
      throw this.#failure("the file cannot be read", cause);
    }
    const end = text.indexOf("\n");
    const body = text.slice(end + 1);
    if (text.slice(0, end) !== hashOf(body)) {
      throw this.#failure("the file is corrupt: its content does not match its hash");
    }
    const content = JSON.parse(body) as FileContent;
    if (content.format !== 1 || content.namespaces.join("\n") !== this.#namespaces.join("\n")) {
      this.isForeign = true;
      throw this.#failure("the file belongs to other namespaces or was written by a newer version");
    }
    const {
      revision,
      savedMs,
      layers,
      releases,
      secrets = [],
      schemas = [],
      rejection = null,
      origin = null,
    } = content;
    return {
      revision,
      savedMs,
      releases,
      secrets,
      schemas,
      rejection,
      origin,
      layers: layers.map(decodeLayer),
    };
  }

  /** Replaces the file atomically. Only its owner can read it. */
  async write({
    revision,
    savedMs,
    layers,
    releases,
    secrets,
    schemas,
    rejection = null,
    origin,
  }: KeptSettings): Promise<void> {
    const content: FileContent = {
      format: 1,
      namespaces: this.#namespaces,
      revision,
      savedMs,
      layers: layers.map(encodeLayer),
      releases,
      secrets,
      schemas,
      rejection,
      origin,
    };
    const body = JSON.stringify(content);
    try {
      await replaceFile(this.#path, Buffer.from(`${hashOf(body)}\n${body}`), 0o600);
      this.isForeign = false;
    } catch (cause) {
      throw this.#failure("the file cannot be written", cause);
    }
  }

  /** Returns the error for a copy of another cluster than the one that responds, or null. */
  checkCluster({ origin }: KeptSettings, clusterId: string): KvError | null {
    const saved = origin?.clusterId ?? clusterId;
    if (saved === clusterId) {
      return null;
    }
    this.isForeign = true;
    return this.#failure(`the file belongs to the cluster ${saved}, not to ${clusterId}`);
  }

  /** While no node responds, only the addresses identify a cluster. Returns the error for a copy that shares none, or null. */
  checkEndpoints({ origin }: KeptSettings, endpoints: readonly string[] = []): KvError | null {
    const saved = origin?.endpoints ?? [];
    if (saved.length === 0 || endpoints.length === 0 || endpoints.some((e) => saved.includes(e))) {
      return null;
    }
    return this.#failure(
      `the file may belong to another cluster, because it was saved from ${saved.join(",")}; if this is the same cluster, add one of those addresses to the endpoints`,
    );
  }

  #failure(problem: string, cause?: unknown): KvError {
    const problems = [`${this.#path}: ${problem}`];
    return new KvError({ code: "DT_KV_SETTINGS_FILE", problems }, { cause });
  }
}

function hashOf(body: string): string {
  return createHash("sha256").update(body).digest("hex");
}

function encodeLayer(values: StoredValues): FileContent["layers"][number] {
  return [...values].map(([key, value]) => {
    const [, , ...marks] = toJsonEntry([key, value]);
    return [key, value?.toString("base64") ?? null, ...marks];
  });
}

function decodeLayer(layer: FileContent["layers"][number]): StoredValues {
  return fromEntries(
    layer.map(([key, base64, ...marks]): EntryJson => [
      key,
      base64 === null ? null : { base64 },
      ...marks,
    ]),
  );
}
