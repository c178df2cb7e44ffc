import { defineConfig } from "vite";

/** File names need no content hash, because the server sends them with `no-store`. */
export default defineConfig({
  base: "./",
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  build: {
    outDir: "dist/page",
    emptyOutDir: true,
    license: { fileName: "LICENSES.txt" },
    modulePreload: false,
    target: "es2022",
    rolldownOptions: {
      output: {
        entryFileNames: "console.js",
        assetFileNames: "console[extname]",
        chunkFileNames: "[name].js",
      },
    },
  },
});
