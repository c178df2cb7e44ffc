import type { KvPage } from "../command/read/list.ts";

/** Yields the entries of all pages of a list. `read` reads one page, so each page may have another revision. */
export async function* listEntries<T extends { readonly key: string }>(
  read: (startAfter: string) => Promise<KvPage<T>>,
  after: string = "",
): AsyncGenerator<T> {
  for (let startAfter: string | undefined = after; startAfter !== undefined;) {
    const { entries, hasMore }: KvPage<T> = await read(startAfter);
    yield* entries;
    startAfter = hasMore ? entries.at(-1)?.key : undefined;
  }
}
