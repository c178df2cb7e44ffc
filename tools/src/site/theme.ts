import { copyFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import {
  DefaultTheme,
  PageEvent,
  RendererEvent,
  type Application,
  type NavigationElement,
  type ProjectReflection,
} from "typedoc";

/** Lists the manual first, and then the modules under their full names. */
class SiteTheme extends DefaultTheme {
  override buildNavigation(project: ProjectReflection): NavigationElement[] {
    const elements = super.buildNavigation(project);
    const modules = elements.filter(({ text }) => text.startsWith("dt/"));
    return [
      ...elements.filter((each) => !modules.includes(each)),
      {
        text: "API",
        path: "modules.html",
        children: modules.toSorted((a, b) => (a.text < b.text ? -1 : 1)),
      },
    ];
  }
}

// TypeDoc hides the page while it loads, and Mermaid cannot measure hidden text.
const DRAW_DIAGRAMS = `document.body.style.removeProperty("display");
mermaid.initialize({
  flowchart: { rankSpacing: 20 },
  theme: getComputedStyle(document.documentElement).colorScheme === "dark" ? "dark" : "neutral",
});`;

/** Adds the navigation, titles of code blocks, and Mermaid diagrams, which need no network. */
export function useTheme(app: Application): void {
  app.renderer.defineTheme("dt", SiteTheme);
  app.options.setValue("theme", "dt");
  app.options.setValue("markdownItLoader", ({ renderer, utils }: MarkdownIt) => {
    const { fence } = renderer.rules;
    renderer.rules.fence = (tokens, index, ...rest) => {
      const { info = "", content = "" } = tokens[index] ?? {};
      if (info === "mermaid") {
        return `<div class="mermaid">${utils.escapeHtml(content)}</div>`;
      }
      const title = /title="([^"]+)"/u.exec(info)?.[1];
      const caption =
        title === undefined ? "" : `<div class="code-title">${utils.escapeHtml(title)}</div>`;
      return caption + fence(tokens, index, ...rest);
    };
  });
  app.renderer.on(PageEvent.END, (page) => {
    if (page.contents?.includes('<div class="mermaid">') === true) {
      const top = "../".repeat(page.url.split("/").length - 1);
      const scripts = `<script src="${top}assets/mermaid.js"></script><script>${DRAW_DIAGRAMS}</script>`;
      page.contents = page.contents.replace("</body>", `${scripts}</body>`);
    }
  });
  app.renderer.on(RendererEvent.END, ({ outputDirectory }) => {
    const script = createRequire(import.meta.url).resolve("@mermaid-js/tiny");
    copyFileSync(script, join(outputDirectory, "assets", "mermaid.js"));
  });
}

/** The part of markdown-it that is used here. TypeDoc does not install its types. */
interface MarkdownIt {
  readonly utils: { escapeHtml(text: string): string };
  readonly renderer: {
    readonly rules: {
      fence: (
        tokens: { info: string; content: string }[],
        index: number,
        ...rest: unknown[]
      ) => string;
    };
  };
}
