// Spring ranks documents, while `/v1/spring` ranks namespaces. Where the two orders can differ, a value is marked with the namespaces
// that override it.
import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { StoredValues } from "@dt/kv";
import { propertyOf, SHARED, typeOf, unitOf, variableOf, withOverriders } from "@dt/kv/internal";
import { flattenTree } from "../flatten-tree.ts";
import { toValues } from "../release-values.ts";
import type { MapKey, Tree, TreeProblem } from "../tree.ts";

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

const SPRING_FILE = /^(.+)\.(?:ya?ml|properties)$/iu;

export function sourceOf({
  application,
  profile,
}: Pick<SpringDocument, "application" | "profile">): string {
  return profile === "" ? application : `${application}/${profile}`;
}

/** What one document says about a property or a list. */
interface Definition {
  readonly document: SpringDocument;
  /** The position of the document in Spring's order. */
  readonly position: number;
  /** Whether the document is an env file. */
  readonly isVariable: boolean;
  /** The last key of each property. */
  readonly keys: Map<string, string>;
  /** The value of each list item, or the only value. */
  readonly values: Map<string, string>;
  /** The definition that this one overrides in the `.properties` file of the same name. */
  readonly twin: Definition | undefined;
}

/** The documents of some applications in the order in which Spring applies them. */
export class SpringOrder {
  /** For each unit, the last definition in each source, in Spring's order. */
  readonly #last = new Map<string, Map<string, Definition>>();

  /** Documents of equal rank must be in the order of their files. */
  constructor(documents: readonly SpringDocument[]) {
    const rank = ({ application, fileProfile }: SpringDocument): number =>
      (fileProfile === "" ? 0 : 2) + (application === SHARED ? 0 : 1);
    for (const [position, document] of documents.toSorted((a, b) => rank(a) - rank(b)).entries()) {
      const source = sourceOf(document);
      for (const [key, value] of toValues(flattenTree(document.tree, "", []))) {
        const property = propertyOf(key);
        const unit = unitOf(property);
        const sources = this.#last.getOrInsert(unit, new Map());
        let own = sources.get(source);
        if (own?.document !== document) {
          const isVariable = typeOf(value) === "variable";
          own = {
            document,
            position,
            isVariable,
            keys: new Map(),
            values: new Map(),
            twin: twinOf(document, own),
          };
          sources.delete(source);
          sources.set(source, own);
        }
        own.keys.set(property, key);
        own.values.set(property.slice(unit.length), String(value));
      }
    }
  }

  /**
   * Returns the settings for which a reader would not get the value of the later document, or the one that Spring reads from the
   * files. The user has chosen the position of the files in `named`.
   */
  conflicts(named: readonly string[]): TreeProblem[] {
    const problems = this.#ignoredVariables();
    const spellings = new Map<string, [unit: string, Definition][]>();
    for (const [unit, sources] of this.#last) {
      for (const own of sources.values()) {
        const { file } = own.document;
        if (own.twin !== undefined && !named.includes(file) && differ(own, own.twin)) {
          const message = `${file} would override ${own.twin.document.file}, but Spring does the opposite; delete one value, or add --from with the file that wins`;
          problems.push({ path: unit, message });
        }
        if (own.isVariable) {
          continue;
        }
        const others = spellings.getOrInsert(relaxed(unit), []);
        // Names that differ only in case are usually the keys of a map, such as a Java package and a class.
        const rival = others.find(
          ([name, other]) =>
            needsOneSpelling(own, other) &&
            name.toLowerCase() !== unit.toLowerCase() &&
            differ(own, other),
        );
        others.push([unit, own]);
        if (rival !== undefined) {
          const message = `${file} spells it this way, and ${rival[1].document.file} as ${rival[0]}, so neither value overrides the other; use one spelling`;
          problems.push({ path: unit, message });
        }
      }
    }
    return problems;
  }

  /** Returns the variables that contradict an earlier document of their namespace. Only those of a later namespace override a setting. */
  #ignoredVariables(): TreeProblem[] {
    const settings = [...this.#last].flatMap(([unit, sources]) =>
      [...sources].flatMap(([source, own]) =>
        Array.from(own.keys, ([property, key]) => ({
          own,
          property,
          // Spring binds POOL_MAXSIZE and POOL_MAX_SIZE to one setting.
          name: `${source}\n${variableOf(key).replaceAll("_", "")}`,
          value: own.values.get(property.slice(unit.length)),
        })),
      ),
    );
    const byName = Map.groupBy(settings, ({ name }) => name);
    return settings.flatMap(({ own, property, name, value }) => {
      const earlier = (own.isVariable ? byName.get(name) : undefined)?.find(
        (other) =>
          !other.own.isVariable &&
          other.own.position < own.position &&
          other.value !== value &&
          !hasPlaceholder(other.value, property),
      );
      if (earlier === undefined) {
        return [];
      }
      const message = `${own.document.file} would not override ${earlier.property} of ${earlier.own.document.file}; delete one value, or publish the env file in a later namespace`;
      return { path: property, message };
    });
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

/** Returns a file's name without its extension if Spring reads such files, and "" otherwise. */
export function stemOf(file: string): string {
  return SPRING_FILE.exec(basename(file))?.[1] ?? "";
}

/** Spring ignores the case, dashes and underscores of a name. */
export function relaxed(key: MapKey): string {
  return String(key).toLowerCase().replace(/[-_]/gu, "");
}

function twinOf({ file }: SpringDocument, earlier: Definition | undefined): Definition | undefined {
  if (earlier?.document.file === file) {
    return earlier.twin;
  }
  return earlier?.document.file === file.replace(/\.ya?ml$/iu, ".properties") ? earlier : undefined;
}

function differ(a: Definition, b: Definition): boolean {
  return !isDeepStrictEqual(a.values, b.values);
}

/** Whether the later of two documents wins only if both spell a name alike. Between other namespaces, Spring's client decides. */
function needsOneSpelling(a: Definition, b: Definition): boolean {
  const [earlier, later] =
    a.position < b.position ? [a.document, b.document] : [b.document, a.document];
  return (
    earlier !== later && (sourceOf(earlier) === sourceOf(later) || mayBeMisordered(earlier, later))
  );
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

/** Whether a value reads a variable in Spring's syntax, as `${DB_HOST:localhost}` does. */
function hasPlaceholder(value: unknown, variable: string): boolean {
  return [":", "}"].some((end) => String(value).includes(`\${${variable}${end}`));
}
