import { useEffect, useState } from "preact/hooks";
import type { Instance, Namespace } from "../api/responses.ts";
import { findHits, parseTarget } from "./releases.ts";

const PAUSE_MS = 300;
/** Maximum number of instances offered as buttons. */
const MOST_OFFERED = 12;

/** Input for a canary target, with a live preview of the instances that it selects. */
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
    const preview = async (): Promise<void> => {
      // Partial input may not be a valid rule yet.
      const found = await findHits(namespace, target).catch(() => null);
      if (!isOver) {
        setHits(found);
      }
    };
    const timer = window.setTimeout(() => void preview(), PAUSE_MS);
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
          aria-label="Target instances"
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
          ? "by label, address or percentage"
          : hits.length === 0
            ? "matches no running instance"
            : `matches ${hits.join(", ")}`}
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
  readonly namespace: Namespace;
}
