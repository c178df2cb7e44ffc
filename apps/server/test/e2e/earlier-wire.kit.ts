import { existsSync } from "node:fs";
import { registerHooks } from "node:module";
import { dirname, join } from "node:path";

/** If this file is next to a node's configuration, the node starts with only the wire features of the first release. */
export const EARLIER_FILE = "earlier";

/**
 * The prefixes of the capabilities that nodes announce. A node with different prefixes looks like
 * the first release to its peers.
 */
const WORDS = ["has:", "level:"];

if (existsSync(join(dirname(process.argv.at(-1) ?? ""), EARLIER_FILE))) {
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (loaded.format !== "module" || loaded.source === undefined || loaded.source === null) {
        return loaded;
      }
      let source = Buffer.from(loaded.source as Uint8Array).toString();
      for (const word of WORDS) {
        source = source.replaceAll(`"${word}"`, `"${process.pid}-${word}"`);
      }
      return { ...loaded, source };
    },
  });
}
