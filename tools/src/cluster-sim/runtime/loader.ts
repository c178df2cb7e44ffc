import { isBuiltin, registerHooks } from "node:module";
import { applyPatch, type Patch } from "../../exam/patch.ts";
import { replaceGlobals } from "../node/globals.ts";
import { modelOf } from "../node/modules.ts";
import { instrument } from "./instrument.ts";

const SCHEME = "simulated:";
const PRODUCT = /\/(?:packages|apps)\/([\w-]+)\/dist\/src\/(.+\.js)$/u;
/** These modules do no I/O, and read no clock. */
const PURE =
  /^(assert|async_hooks|buffer|diagnostics_channel|events|module|path|stream|string_decoder|url|util)(\/|$)/u;

/**
 * Replaces Node's clocks, randomness, files and sockets for every module that loads afterwards. It cannot be undone.
 * The `file` of a patch starts with the package's folder, as in `cluster/node/drain.js`.
 */
export function simulateNode(patches: readonly Patch[]): void {
  const models = JSON.stringify(new URL("../node/modules.js", import.meta.url).href);
  registerHooks({
    resolve(specifier, context, next) {
      const name = specifier.replace("node:", "");
      return isBuiltin(specifier) && !PURE.test(name)
        ? { url: SCHEME + name, format: "module", shortCircuit: true }
        : next(specifier, context);
    },
    load(url, context, next) {
      if (url.startsWith(SCHEME)) {
        const name = url.slice(SCHEME.length);
        const source = `import { modelOf } from ${models};
          const model = modelOf("${name}");
          export const { ${Object.keys(modelOf(name)).join()} } = model;
          export { model as default, model as "module.exports" };`;
        return { format: "module", source, shortCircuit: true };
      }
      const loaded = next(url, context);
      const file = PRODUCT.exec(url)?.slice(1).join("/");
      if (file === undefined) {
        return loaded;
      }
      const source = Buffer.from(loaded.source as Uint8Array).toString();
      const patched = patches.filter((patch) => patch.file === file).reduce(applyPatch, source);
      return { ...loaded, source: instrument(url, patched) };
    },
  });
  replaceGlobals();
}
