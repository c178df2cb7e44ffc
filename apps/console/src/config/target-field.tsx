import type { Instance } from "../api/responses.ts";
import { namesText } from "../ui/count-text.ts";

/** Maximum number of instances offered as buttons. */
const MOST_OFFERED = 12;

/** Input for a canary target, with suggestions from the running instances. */
export function TargetField({ instances, text, hits, onText }: TargetFieldProps) {
  return (
    <>
      <p class="row">
        <input
          name="only"
          required
          aria-label="Target instances"
          placeholder="zone=eu, 10.0.0.5, 20%"
          list="known-targets"
          value={text}
          onInput={({ currentTarget }) => onText(currentTarget.value)}
        />
        <datalist id="known-targets">
          {[...new Set(instances.flatMap(wordsOf))].map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
        {hits === null
          ? "by label, address or percentage"
          : `matches ${hits.length === 0 ? "no running instance" : namesText(hits)}`}
      </p>
      {instances.some((each) => wordsOf(each).length > 0) ? (
        <p class="row">
          or choose one:
          {instances
            .filter((each) => wordsOf(each).length > 0)
            .slice(0, MOST_OFFERED)
            .map((each) => (
              <button key={each.id} type="button" onClick={() => onText(textFor(each, instances))}>
                {each.id}
              </button>
            ))}
        </p>
      ) : null}
    </>
  );
}

/** Returns the labels and addresses by which rules can select an instance. */
function wordsOf({ addresses, labels }: Instance): string[] {
  return [...Object.entries(labels).map((pair) => pair.join("=")), ...addresses];
}

/** Returns a selector unique to this instance. Falls back to all its labels and its address, which others may share. */
function textFor(instance: Instance, all: readonly Instance[]): string {
  const others = new Set(all.filter(({ id }) => id !== instance.id).flatMap(wordsOf));
  const own = wordsOf(instance).find((word) => !others.has(word));
  const { addresses } = instance;
  return own ?? wordsOf({ ...instance, addresses: addresses.slice(0, 1) }).join(" ");
}

interface TargetFieldProps {
  readonly instances: readonly Instance[];
  readonly text: string;
  /** The instances that the text selects, or null while that is unknown. */
  readonly hits: readonly string[] | null;
  readonly onText: (text: string) => void;
}
