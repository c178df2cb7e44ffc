import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const LINK = /<(?:a|img) [^>]*?(?:href|src)="(?!\w+:)([^"#]*)(?:#([^"]*))?"/gu;

/** Returns the links and images of a built site whose file or anchor does not exist. */
export function brokenLinks(site: string): string[] {
  const pages = new Map(
    globSync("**/*.html", { cwd: site }).map((page) => [
      page,
      readFileSync(join(site, page), "utf8"),
    ]),
  );
  return [...pages].flatMap(([page, html]) =>
    [...html.matchAll(LINK)].flatMap(([, path = "", anchor = ""]) => {
      const target = path === "" ? page : join(dirname(page), decodeURI(path));
      const isFound =
        anchor === ""
          ? !target.startsWith("..") && existsSync(join(site, target))
          : pages
              .get(target.replace(/^\.\/?$/u, "index.html"))
              ?.includes(` id="${decodeURI(anchor)}"`);
      return isFound === true ? [] : [`${page} has a broken link: ${target}#${anchor}`];
    }),
  );
}
