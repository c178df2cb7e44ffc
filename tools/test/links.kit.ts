import { existsSync, globSync, readFileSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";

export function pagesOf(root: string): string[] {
  return globSync("**/*.md", {
    cwd: root,
    exclude: (name) => ["node_modules", "dist", "api", "site"].includes(name),
  });
}

interface Link {
  readonly text: string;
  readonly file: string;
  readonly heading: string;
}

/** The links from a page to other files, outside code. */
export function linksOf(root: string, page: string): Link[] {
  const text = readFileSync(join(root, page), "utf8").replaceAll(
    /```[^]*?```|`[^`\n]*`/gu,
    (code) => code.replaceAll(/[[\]()]/gu, " "),
  );
  return [...text.matchAll(/\[([^\]]+)\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/gu)].map(
    ([, name = "", path = "", heading = ""]) => ({
      text: name,
      file: path === "" ? join(root, page) : join(root, dirname(page), path),
      heading,
    }),
  );
}

/** The anchors that GitHub generates for a page's headings. */
function headingsOf(file: string): string[] {
  const lines = readFileSync(file, "utf8").matchAll(/^#+ (.+)$/gmu);
  return [...lines].map(([, title = ""]) =>
    title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  );
}

/** The links of all pages whose file or heading does not exist. */
export function brokenLinks(root: string): string[] {
  return pagesOf(root).flatMap((page) =>
    linksOf(root, page)
      .filter(({ file, heading }) => {
        if (heading === "" || !existsSync(file)) {
          return !existsSync(file);
        }
        const target = statSync(file).isDirectory() ? join(file, "README.md") : file;
        return !headingsOf(target).includes(heading);
      })
      .map(({ file, heading }) => `${page}: ${relative(root, file)}#${heading}`),
  );
}
