import { useState } from "preact/hooks";
import { countText } from "../ui/count-text.ts";
import type { PartProps } from "./releases.ts";
import { Rollout } from "./rollout.tsx";

/** Shows the effect of the draft, and publishes or discards it. */
export function Draft(props: PartProps) {
  const { changes, editors, seen, mayEdit } = props.namespace;
  /** The state in which the user chose to discard. A later edit withdraws the question. */
  const [asked, setAsked] = useState("");
  return (
    <section class="draft">
      <h2>Draft by {editors.join(", ")}</h2>
      <Rollout {...props} label="Publish">
        <button type="button" class="danger" hidden={!mayEdit} onClick={() => setAsked(seen)}>
          Discard draft
        </button>
      </Rollout>
      {asked === seen ? (
        <p class="banner warning row" role="alert">
          All users share this draft. Discard {countText(changes.length, "change")} by{" "}
          {editors.join(", ")}?
          <button
            type="button"
            class="danger main"
            onClick={() => void props.run({ action: "discard", seen })}
          >
            Discard for everyone
          </button>
          <button type="button" onClick={() => setAsked("")}>
            Keep
          </button>
        </p>
      ) : null}
    </section>
  );
}
