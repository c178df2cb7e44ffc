import type * as EditorModule from "./editor.ts";

let failures = 0;

/** Downloads the editor. Some browsers remember a failed import, so each retry uses another URL. */
export async function loadEditor(): Promise<typeof EditorModule> {
  const retryUrl = `./editor.js#${failures}`;
  try {
    return await (failures === 0 ? import("./editor.ts") : import(/* @vite-ignore */ retryUrl));
  } catch (error) {
    failures++;
    throw error;
  }
}
