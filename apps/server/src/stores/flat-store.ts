import { isUtf8 } from "node:buffer";
import { KvError, type KvClient, type KvPage, type ListOptions } from "@dt/kv";
import type { StoreInfo } from "../gen/stores.ts";
import { ETCD_STORE, type Store, type StoreWatch } from "./store.ts";

/** In an etcd key that is not UTF-8, each byte from 0x80 is shown as this code point plus the byte. */
const ESCAPE_BASE = 0xf700;
const ESCAPE = /[\uF780-\uF7FF]/u;
const NOT_ASCII = /\P{ASCII}/gu;

/** The etcd store has one character for each byte of a key. */
function toEtcdKey(text: string): string {
  return text.replaceAll(NOT_ASCII, (character) =>
    ESCAPE.test(character)
      ? String.fromCharCode(character.charCodeAt(0) - ESCAPE_BASE)
      : Buffer.from(character).toString("latin1"),
  );
}

function fromEtcdKey(key: string): string {
  const bytes = Buffer.from(key, "latin1");
  const text = bytes.toString();
  return isUtf8(bytes) && !ESCAPE.test(text)
    ? text
    : key.replaceAll(NOT_ASCII, (byte) => String.fromCharCode(ESCAPE_BASE + byte.charCodeAt(0)));
}

/** Adapts a client to its store. A flat store treats the directory of a list or of a recursive watch as a prefix. */
export function asStore(client: KvClient, { isFlat, name }: StoreInfo): Store {
  if (!isFlat) {
    return client;
  }
  const [encode, decode] = name === ETCD_STORE ? [toEtcdKey, fromEtcdKey] : [String, String];
  const decoded = <T extends { readonly key: string }>(items: readonly T[]): T[] =>
    items.map((item) => ({ ...item, key: decode(item.key) }));
  const lister =
    <T extends { readonly key: string }>(
      read: (range: { prefix: string }, options: ListOptions) => Promise<KvPage<T>>,
    ) =>
    async (prefix: string, options?: ListOptions): Promise<KvPage<T>> => {
      const startAfter = encode(options?.startAfter ?? "");
      const page = await read({ prefix: encode(prefix) }, { ...options, startAfter });
      return { ...page, entries: decoded(page.entries) };
    };
  return {
    get: (key, options) => client.get(encode(key), options),
    put: (key, value, options) => client.put(encode(key), value, options),
    list: lister((range, options) => client.list(range, options)),
    listKeys: lister((range, options) => client.listKeys(range, options)),
    keepHistory: (limits, options) => client.keepHistory(limits, options),
    async delete(key, options) {
      if (options?.recursive === true) {
        const reason = "a flat store has no directories to delete recursively";
        throw new KvError({ code: "DT_KV_NOT_DIRECTORY", reason, key });
      }
      return client.delete(encode(key), options);
    },
    async cas(text, expected, value, options) {
      const key = encode(text);
      const byValue = (held: Uint8Array | string | null) =>
        held === null ? { exists: false } : { value: held };
      const condition =
        "revision" in expected ? { modRevision: expected.revision } : byValue(expected.value);
      const {
        revision,
        results: [result],
      } = await client.txn(
        {
          compare: [{ key, ...condition }],
          success: [{ op: "put", key, value }],
          failure: [{ op: "get", key }],
        },
        options,
      );
      return result?.op === "get"
        ? { isSwapped: false, modRevision: result.node?.modRevision ?? 0 }
        : { isSwapped: true, revision };
    },
    async watch(key, { recursive = false, prefix = false, ...options } = {}) {
      const watch = await client.watch(encode(key), { ...options, prefix: prefix || recursive });
      const changes: StoreWatch = {
        async next() {
          const step = await watch.next();
          return step.done === true
            ? step
            : { value: { ...step.value, events: decoded(step.value.events) } };
        },
        return: () => watch.return(),
        close: () => watch.close(),
        [Symbol.asyncIterator]: () => changes,
      };
      return changes;
    },
  };
}
