import { join, relative, sep } from "node:path";

/** Keeps `import.meta.url` pointing at the original module, because modules load files relative to it. */
export function keepModuleUrl(directory) {
  return {
    name: "keep-module-url",
    transform(code, id) {
      if (id.startsWith("\0") || !code.includes("import.meta.url")) {
        return null;
      }
      const home = JSON.stringify(relative(directory, id).split(sep).join("/"));
      const moved = code.replaceAll("import.meta.url", `new URL(${home}, import.meta.url).href`);
      return { code: moved, map: null };
    },
  };
}

/**
 * `import.meta.resolve` resolves from the bundle, so the bundle's package must depend on every
 * package resolved that way.
 */
export function checkResolvable(directory) {
  return {
    name: "check-resolvable",
    async transform(code, id) {
      for (const [, name] of code.matchAll(/import\.meta\.resolve\("([^"]+)"\)/g)) {
        if ((await this.resolve(name, join(directory, "index.js"))) === null) {
          this.error(
            `${id} resolves ${name}, which is not resolvable from ${directory}; add it to that package's dependencies`,
          );
        }
      }
    },
  };
}

/** Importing `node:http` reads all its exports. That loads Node's HTTP client for `WebSocket`, which takes 7 MiB. */
export function lazyHttp() {
  const id = "\0lazy-http.cjs";
  return {
    name: "lazy-http",
    resolveId: (source) => (source === "node:http" ? id : null),
    load: (each) =>
      each === id ? 'module.exports = process.getBuiltinModule("node:http");' : null,
  };
}

/** V8 keeps a program's source in memory. One character beyond Latin-1 would double its size. */
export function asciiOnly() {
  const escape = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return {
    name: "ascii-only",
    generateBundle(_, files) {
      for (const chunk of Object.values(files).filter(({ type }) => type === "chunk")) {
        chunk.code = chunk.code.replaceAll(/[\u0080-\uffff]/g, escape);
      }
    },
  };
}

/** The output options of every bundle. Nothing is minified, so stack traces keep their names. */
export const OUTPUT = { format: "esm", comments: { legal: true, annotation: false, jsdoc: false } };
