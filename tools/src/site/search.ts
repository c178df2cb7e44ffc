import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  Comment,
  DocumentReflection,
  IndexEvent,
  JSX,
  KindRouter,
  ReflectionKind,
  RendererEvent,
  Slugger,
  type Application,
  type RouterTarget,
} from "typedoc";

/** A heading with its text. Code blocks are matched whole, because they can contain lines that start with `#`. */
const SECTION = /^#+ (.+)((?:```[^]*?```|(?!^#+ )[^])*)/gmu;
/** The first cell of a table row, if it is an error code, a metric or a setting. */
const ENTRY = /(?<=^\| `)\w+[._]\w+(?=` \|)/gmu;
/** The weight of a folder's sections. Other sections have the weight 1. */
const WEIGHTS: Readonly<Record<string, number>> = {
  Guides: 5,
  Operations: 5,
  Reference: 3,
  Options: 0.3,
  Internals: 0.2,
};
/** TypeDoc favors a name that equals the query a hundredfold. Many members are named with a common word, such as `retry`. */
const API_WEIGHTS = { exported: 0.1, member: 0.01 };
/** An entry should come first only if the query is its whole name. */
const ENTRY_WEIGHT = 0.4;

/** TypeDoc leaves its dialog open after a click on a result on the current page. */
const CLOSE_DIALOG = `document.getElementById("tsd-search-results").addEventListener("click", () => {
  document.getElementById("tsd-search").dispatchEvent(new Event("cancel"));
});`;

/** A search result that leads to a heading of a page. */
class Section extends DocumentReflection {
  readonly page: DocumentReflection;
  readonly slug: string;

  constructor(page: DocumentReflection, slug: string, title: string, text: string) {
    super(title, page, [{ kind: "text", text }], {});
    this.page = page;
    this.slug = slug;
    this.relevanceBoost = text === "" ? ENTRY_WEIGHT : (WEIGHTS[page.parent?.name ?? ""] ?? 1);
  }
}

class SectionRouter extends KindRouter {
  override getFullUrl(target: RouterTarget): string {
    return target instanceof Section
      ? `${super.getFullUrl(target.page)}#${target.slug}`
      : super.getFullUrl(target);
  }
}

/** Makes the search find the sections of the manual instead of whole pages, and each member of the API once. */
export function useSectionSearch(app: Application): void {
  app.renderer.defineRouter("dt", SectionRouter);
  app.options.setValue("router", "dt");
  app.renderer.hooks.on("body.end", () =>
    JSX.createElement(JSX.Raw, { html: `<script>${CLOSE_DIALOG}</script>` }),
  );
  app.renderer.on(IndexEvent.PREPARE_INDEX, (event) => {
    event.searchResults = event.searchResults.flatMap((each): typeof event.searchResults => {
      if (each.isDocument()) {
        return each.relevanceBoost === 0 ? [] : sectionsOf(each);
      }
      const isExported = each.parent?.kindOf(ReflectionKind.Module) === true;
      each.relevanceBoost = isExported ? API_WEIGHTS.exported : API_WEIGHTS.member;
      return each.inheritedFrom?.reflection === undefined ? [each] : [];
    });
  });
  app.renderer.on(RendererEvent.END, ({ outputDirectory }) =>
    separateEdges(join(outputDirectory, "assets", "main.js")),
  );
}

/**
 * lunr 2.3.9 identifies a node of its word graph by the letters and ids of its edges, without a separator. Words with digits
 * make that ambiguous. lunr then merges different nodes, and throws for some queries.
 */
function separateEdges(script: string): void {
  const text = readFileSync(script, "utf8");
  const patched = text.replace(/TokenSet\.prototype\.toString=[^}]*\.id(?=\})/u, '$&+","');
  if (patched === text) {
    throw new Error("TypeDoc's copy of lunr has changed; check whether it still needs this patch");
  }
  writeFileSync(script, patched);
}

function sectionsOf(page: DocumentReflection): Section[] {
  const slugger = new Slugger({ lowercase: true });
  const sections = Comment.combineDisplayParts(page.content).matchAll(SECTION);
  return [...sections].flatMap(([, heading = "", text = ""]) => {
    const title = heading.replaceAll("`", "");
    const slug = slugger.slug(title);
    // The search would count the words in the target of a link.
    const prose = text.replaceAll(/\]\([^)]*\)/gu, " ");
    const entries = (text.match(ENTRY) ?? []).map((name) => new Section(page, slug, name, ""));
    return [new Section(page, slug, title, prose), ...entries];
  });
}
