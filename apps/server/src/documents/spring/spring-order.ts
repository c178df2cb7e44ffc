// Spring ranks documents, while `/v1/spring` ranks namespaces. Where the two orders can differ, a value is marked with the namespaces
// that override it.
import type { StoredValues } from "@dt/kv";
import { propertyOf, SHARED, unitOf, withOverriders } from "@dt/kv/internal";
import { flattenTree } from "../flatten-tree.ts";
import type { Tree } from "../tree.ts";

/** One document of a file, and the namespace that it is published in. */
export interface SpringDocument {
  readonly file: string;
  readonly application: string;
  /** A profile, an expression, or "" for all profiles. */
  readonly profile: string;
  /** The profile in the file's name, or "". */
  readonly fileProfile: string;
  readonly tree: Tree;
}

/** The condition of a document. Each source with an expression or the condition `default` keeps its own. */
export const ON_PROFILE = "spring.config.activate.on-profile";

export function sourceOf({
  application,
  profile,
}: Pick<SpringDocument, "application" | "profile">): string {
  return profile === "" ? application : `${application}/${profile}`;
}

/** The documents of some applications in the order in which Spring applies them. */
export class SpringOrder {
  /** The properties for which a YAML file overrides the `.properties` file of the same name. Spring does the opposite. */
  readonly reversed: Set<string> = new Set();
  /** For each unit, the last document of each source that defines it, in Spring's order, with the last key of each property. */
  readonly #last = new Map<
    string,
    Map<string, { document: SpringDocument; keys: Map<string, string> }>
  >();

  /** Documents of equal rank must be in the order of their files. */
  constructor(documents: readonly SpringDocument[]) {
    const rank = ({ application, fileProfile }: SpringDocument): number =>
      (fileProfile === "" ? 0 : 2) + (application === SHARED ? 0 : 1);
    for (const document of documents.toSorted((a, b) => rank(a) - rank(b))) {
      const source = sourceOf(document);
      const twin = document.file.replace(/\.ya?ml$/iu, ".properties");
      for (const { key } of flattenTree(document.tree, "", [])) {
        const property = propertyOf(key);
        const sources = this.#last.get(unitOf(property)) ?? new Map();
        this.#last.set(unitOf(property), sources);
        if (sources.get(source)?.document !== document) {
          if (twin !== document.file && sources.get(source)?.document.file === twin) {
            this.reversed.add(`${unitOf(property)} (${document.file})`);
          }
          sources.delete(source);
          sources.set(source, { document, keys: new Map() });
        }
        sources.get(source).keys.set(property, key);
      }
    }
  }

  /** Returns the merged values of a source, with marks on those that a later document overrides. */
  mark(source: string, values: StoredValues): StoredValues {
    const find = (key: string): string[] => {
      const property = propertyOf(key);
      const sources = [...(this.#last.get(unitOf(property)) ?? [])];
      const [[, own] = [], ...later] = sources.slice(
        sources.findIndex(([name]) => name === source),
      );
      if (own === undefined || property === ON_PROFILE) {
        return [];
      }
      const winner = own.keys.get(property);
      if (winner !== key) {
        // Two spellings with one value need no order.
        return winner !== undefined && String(values.get(winner)) === String(values.get(key))
          ? []
          : [""];
      }
      return later
        .filter(([, { document }]) => mayBeMisordered(own.document, document))
        .map(([name]) => name);
    };
    return new Map(
      Array.from(values, ([key, value]) => {
        const overriders = value === null ? [] : find(key);
        return [
          key,
          value === null || overriders.length === 0 ? value : withOverriders(value, overriders),
        ];
      }),
    );
  }
}

/** Whether one request can get both documents, and rank the namespace of `earlier` higher although Spring does not. */
function mayBeMisordered(earlier: SpringDocument, later: SpringDocument): boolean {
  const areServedTogether =
    earlier.application === later.application ||
    [earlier, later].some(({ application }) => application === SHARED);
  // Between the files of two profiles, the request's order decides.
  const isByRequest = earlier.fileProfile !== "" && earlier.fileProfile !== later.fileProfile;
  const isSameProfile = earlier.profile === later.profile && earlier.application === SHARED;
  return areServedTogether && earlier.profile !== "" && !isByRequest && !isSameProfile;
}
