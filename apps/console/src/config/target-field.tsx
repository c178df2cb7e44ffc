import { useEffect, useState } from "preact/hooks";
import type { Instance, Namespace } from "../api/responses.ts";
import { findHits, parseTarget } from "./releases.ts";

const PAUSE_MS = 300;
/** Instances that can be chosen by a click. */
const MOST_OFFERED = 12;

/** Some of the instances; says at once which of those that run now these are. */
export function TargetField({ namespace: { namespace, instances } }: TargetFieldProps) {
  const [text, setText] = useState("");
  const [hits, setHits] = useState<readonly string[] | null>(null);
  useEffect(() => {
    setHits(null);
    const target = parseTarget(text);
    if (target === null) {
      return;
    }
    let isOver = false;
    const look = async (): Promise<void> => {
      // What is not written to its end is no rule yet.
      const found = await findHits(namespace, target).catch(() => null);
      if (!isOver) {
        setHits(found);
      }
    };
    const timer = window.setTimeout(() => void look(), PAUSE_MS);
    return () => {
      isOver = true;
      window.clearTimeout(timer);
    };
  }, [namespace, text]);
  return (
    <>
      <p class="row">
        <input
          name="only"
          required
          aria-label="Which instances"
          placeholder="zone=eu, 10.0.0.5, 20%"
          list="known-targets"
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
        <datalist id="known-targets">
          {[...new Set(instances.flatMap(wordsOf))].map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
        {hits === null
          ? "by labels, addresses or percent"
          : hits.length === 0
            ? "none of those that run now"
            : `now ${hits.join(", ")}`}
      </p>
      {instances.some((each) => wordsOf(each).length > 0) ? (
        <p class="row">
          or choose one:
          {instances
            .filter((each) => wordsOf(each).length > 0)
            .slice(0, MOST_OFFERED)
            .map((each) => (
              <button key={each.id} type="button" onClick={() => setText(textFor(each, instances))}>
                {each.id}
              </button>
            ))}
        </p>
      ) : null}
    </>
  );
}

/** What rules can select an instance by. */
function wordsOf({ addresses, labels }: Instance): string[] {
  return [...Object.entries(labels).map((pair) => pair.join("=")), ...addresses];
}

/** What only this instance has; without such a thing all its labels, at its address, which others may share. */
function textFor(instance: Instance, all: readonly Instance[]): string {
  const others = new Set(all.filter(({ id }) => id !== instance.id).flatMap(wordsOf));
  const own = wordsOf(instance).find((word) => !others.has(word));
  const { addresses } = instance;
  return own ?? wordsOf({ ...instance, addresses: addresses.slice(0, 1) }).join(" ");
}

interface TargetFieldProps {
  readonly namespace: Namespace;
}
