import { readFileSync } from "node:fs";

export const ROOT = new URL("../../../../", import.meta.url);

/** The pattern of a doc comment and the white space after it. */
export const DOC_COMMENT = String.raw`/\*\*(?<comment>(?:(?!\*/)[^])*)\*/\s*`;

export function readSource(path: string): string {
  return readFileSync(new URL(path, ROOT), "utf8");
}

/** Imports the build of a source file. A static import would make every tool wait for the build of the apps. */
export async function importBuilt<Module>(path: string): Promise<Module> {
  const built = path.replace("/src/", "/dist/src/").replace(/\.ts$/u, ".js");
  return (await import(new URL(built, ROOT).href)) as Module;
}

/** Removes the asterisks at the start of a comment's lines. */
export function commentText(comment: string): string {
  return comment.replaceAll(/^ *\* ?/gmu, "").trim();
}

/** Returns the doc comment of the constant, function or property `name`. If it has `@remarks`, returns only those. */
export function docComment(name: string, ...paths: readonly string[]): string {
  const pattern = String.raw`${DOC_COMMENT}(?:(?:export|async|function|const|readonly) )*${name}\b`;
  const comment = new RegExp(pattern, "u").exec(paths.map(readSource).join(""))?.[1];
  if (comment === undefined) {
    throw new Error(`${name} needs a doc comment in ${paths.join(" or ")}`);
  }
  return commentText(comment).replace(/^[^]*@remarks\s/u, "");
}
