import { cpSync, existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { root } from "../workspaces.mjs";

/** The files outside docs/ that the manual refers to. */
export const MANUAL_FILES = [
  "{README,ARCHITECTURE,CHANGELOG}.md",
  "apps/*/README.md",
  "deploy/**",
  "examples/README.md",
  "examples/*/{*.ts,*.html,package.json}",
  "packages/*/examples/**",
  "packages/rpc/test/interop/client.py",
];

/** What only contributors need. A link to anything else that the package lacks is an error. */
const REPOSITORY_ONLY =
  /^(?:CONTRIBUTING\.md|tools\/|(?:apps|packages)\/[^/]+\/(?:src|test|results)\b)/u;
/** A relative link. Code is matched too, so that text in it is not taken for a link. */
const LINK = /```[^]*?```|`[^`\n]*`|\[([^[\]]*)\]\((?!\w+:)([^)#\s]+)[^)]*\)/gu;

/**
 * Makes the links of a staged package work without the repository. A link to a source file leads to its type declarations,
 * which have the same doc comments. A link to a test becomes text.
 * @param {string} directory
 */
export function relinkManual(directory) {
  const isPacked = (path) => existsSync(join(directory, path));
  for (const page of globSync("**/*.md", { cwd: directory })) {
    const file = join(directory, page);
    const text = readFileSync(file, "utf8").replaceAll(LINK, (link, label, href = ".") => {
      const target = join(dirname(page), href);
      if (isPacked(target)) {
        return link;
      }
      const declarations = target
        .replace(/\/(src|testing)\//u, "/dist/$1/")
        .replace(/\.ts$/u, ".d.ts");
      if (isPacked(declarations)) {
        return `[${label}](${relative(dirname(page), declarations)})`;
      }
      if (!REPOSITORY_ONLY.test(target)) {
        throw new Error(`${page} links to ${target}, which the package lacks`);
      }
      return label;
    });
    writeFileSync(file, text);
  }
}

/**
 * Adds the manual to a staged library. A link to a file that the library lacks becomes text.
 * @param {string} directory
 * @param {string} name
 */
export function stageLibraryManual(directory, name) {
  const home = `packages/${name}/`;
  const packedPath = (path) => join(directory, path.replace(home, ""));
  const manual = globSync("docs/**/*.md", { cwd: root });
  manual.forEach((page) => cpSync(join(root, page), packedPath(page)));
  for (const page of [`${home}README.md`, `${home}CHANGELOG.md`, ...manual]) {
    const file = packedPath(page);
    const original = readFileSync(file, "utf8");
    // Only the `dt` package has the command.
    const needsCommand = page === "docs/install.md" || /^ *dt \w/mu.test(original);
    const text = original.replaceAll(LINK, (link, label, href) => {
      if (href === undefined) {
        return needsCommand ? link : link.replaceAll('from "dt/', 'from "@dt/');
      }
      const target = join(dirname(page), href);
      return (target.startsWith(home) || target.startsWith("docs/")) &&
        existsSync(packedPath(target))
        ? link.replace(`](${href}`, `](${relative(dirname(file), packedPath(target))}`)
        : label;
    });
    writeFileSync(
      file,
      needsCommand ? text : text.replaceAll("#in-a-project", "#separate-libraries"),
    );
  }
}
