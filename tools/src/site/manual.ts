import { existsSync, globSync, readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, extname, join, relative, resolve } from "node:path";
import {
  DocumentReflection,
  MinimalSourceFile,
  normalizePath,
  type Application,
  type CommentDisplayPart,
  type ProjectReflection,
  type Reflection,
} from "typedoc";
import { capitalize } from "../references/markdown.ts";

/** A relative link. Code is matched too, so that text in it is not taken for a link. */
const LINK = /```[^]*?```|`[^`\n]*`|\[([^[\]]*)\]\((?!\w+:)([^)#\s]+)/gu;
/** The text of a link such as [`KvClient.watch`](kv-client.ts). */
const API_NAME = /^`(\w+(?:\.(?!ts`)\w+)?)`$/u;
/** Files that a browser would download. They get a page instead. */
const LANGUAGES: Readonly<Record<string, string>> = {
  ".ts": "ts",
  ".mts": "ts",
  ".py": "python",
  ".yaml": "yaml",
  ".proto": "proto",
  ".service": "ini",
  "": "text",
};

type Parent = ProjectReflection | DocumentReflection;

/** Adds the README, the pages under docs/ and the files that they link to. Broken links are logged as errors. */
export class Manual {
  readonly #app: Application;
  readonly #project: ProjectReflection;
  readonly #root: string;
  readonly #readme: string;
  readonly #added = new Set<string>();
  readonly #linked = new Set<string>();

  constructor(app: Application, project: ProjectReflection, root: string) {
    this.#app = app;
    this.#project = project;
    this.#root = root;
    this.#readme = readFileSync(join(root, "README.md"), "utf8");
  }

  add(): void {
    const readme = join(this.#root, "README.md");
    this.#register(readme, this.#project);
    this.#project.readme = this.#parse(readme, this.#readme);
    this.#addFolder(this.#project, join(this.#root, "docs"));
    for (const module of this.#project.children ?? []) {
      const pattern = `{packages,apps}/${relative("dt", module.name)}/README.md`;
      for (const path of globSync(pattern, { cwd: this.#root }).map((each) =>
        join(this.#root, each),
      )) {
        this.#register(path, module);
        module.readme = this.#parse(path, readFileSync(path, "utf8").replace(/^# .*/u, ""));
      }
    }
    this.#addLinkedFiles();
  }

  /** Pages are in the order in which the README last mentions them. The others follow alphabetically. */
  #addFolder(parent: Parent, folder: string): void {
    const rank = (path: string): number => {
      const index = this.#readme.lastIndexOf(`(${relative(this.#root, path)}`);
      return index === -1 ? this.#readme.length : index;
    };
    const names = globSync("**/*.md", { cwd: folder }).map((path) => path.replace(/\/.*/u, ""));
    const paths = [...new Set(names)].toSorted().map((name) => join(folder, name));
    for (const path of paths.toSorted((a, b) => rank(a) - rank(b))) {
      if (path.endsWith(".md")) {
        this.#addPage(parent, path, readFileSync(path, "utf8"));
      } else {
        const section = this.#addDocument(parent, capitalize(basename(path)));
        this.#register(path, section);
        this.#addFolder(section, path);
        listChildren(section);
      }
    }
  }

  #addLinkedFiles(): void {
    const pages = this.#addDocument(this.#project, "Project");
    const files = this.#addDocument(pages, "Files");
    // The set grows while its pages are added.
    for (const path of this.#linked) {
      const language = LANGUAGES[extname(path)];
      if (this.#added.has(path)) {
        continue;
      }
      if (path.endsWith(".md")) {
        this.#addPage(pages, path, readFileSync(path, "utf8"));
      } else if (language !== undefined) {
        const body = statSync(path).isDirectory()
          ? readdirSync(path)
              .map((name) => `- \`${name}\`\n`)
              .join("")
          : `\`\`\`\`${language}\n${readFileSync(path, "utf8")}\`\`\`\``;
        const page = this.#addDocument(files, relative(this.#root, path));
        page.content = [{ kind: "text", text: `# ${page.name}\n\n${body}` }];
        page.relevanceBoost = 0; // Keeps it out of the search.
        this.#register(path, page);
      }
    }
    [pages, files].forEach(listChildren);
  }

  #addPage(parent: Parent, path: string, text: string): void {
    const title = /^# (.+)/mu.exec(text)?.[1]?.replaceAll("`", "") ?? basename(path);
    const page = this.#addDocument(parent, title);
    page.content = this.#parse(path, text);
    this.#register(path, page);
  }

  #addDocument(parent: Parent, title: string): DocumentReflection {
    const document = new DocumentReflection(title, parent, [], {});
    parent.addChild(document);
    this.#project.registerReflection(document, undefined, undefined);
    return document;
  }

  /** Makes links to `path` lead to `target`. */
  #register(path: string, target: Reflection): void {
    this.#added.add(path);
    this.#project.files.registerReflection(normalizePath(path), target);
  }

  #parse(page: string, markdown: string): CommentDisplayPart[] {
    const text = markdown.replaceAll(LINK, (match, label?: string, href?: string) => {
      if (label === undefined || href === undefined) {
        return match;
      }
      const target = this.#follow(label, resolve(dirname(page), href));
      if (target === null) {
        this.#app.logger.error(`${relative(this.#root, page)} has a broken link: ${match})`);
        return match;
      }
      // TypeDoc does not recognize a link whose text spans lines.
      return `[${label.replaceAll(/\s+/gu, " ")}](./${relative(dirname(page), target)}`;
    });
    const file = new MinimalSourceFile(text, normalizePath(page));
    return this.#app.converter.parseRawComment(file, this.#project.files).content;
  }

  /** Returns the path under which a link's target is registered, or null if the target does not exist. */
  #follow(label: string, path: string): string | null {
    if (!existsSync(path)) {
      return null;
    }
    // In the repository, a link with a public name leads to the source file. Here it leads to the API reference.
    const [name = "", ...member] = API_NAME.exec(label)?.[1]?.split(".") ?? [];
    const [, workspace = ""] = relative(this.#root, path).split("/");
    const declaration = this.#project.children
      ?.filter((module) => module.name.split("/")[1] === workspace)
      .flatMap(({ children = [] }) => children)
      .find((each) => each.name === name);
    if (declaration !== undefined && path.endsWith(".ts")) {
      const target = member.length === 0 ? declaration : declaration.getChildByName(member);
      if (target === undefined) {
        return null;
      }
      this.#register(join(path, name, ...member), target);
      return join(path, name, ...member);
    }
    if (name !== "" && path.endsWith(".ts") && !readFileSync(path, "utf8").includes(name)) {
      return null;
    }
    const file = existsSync(join(path, "README.md")) ? join(path, "README.md") : path;
    this.#linked.add(file);
    return file;
  }
}

function listChildren(section: DocumentReflection): void {
  section.content = [
    { kind: "text", text: `# ${section.name}\n` },
    ...(section.children ?? []).flatMap((target): CommentDisplayPart[] => [
      { kind: "text", text: "\n- " },
      { kind: "inline-tag", tag: "@link", text: target.name, target },
    ]),
  ];
}
