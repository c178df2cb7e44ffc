import type { Namespace } from "../api/responses.ts";
import { textField } from "../ui/text-field.ts";
import { Audience, audienceOf } from "./audience.tsx";
import { DifferenceTable } from "./difference-table.tsx";
import type { Run } from "./releases.ts";

interface DraftProps {
  readonly namespace: Namespace;
  readonly run: Run;
}

/** Shows the draft's changes and the form that publishes them. */
export function Draft({ namespace, run }: DraftProps) {
  const { base, changes, editors, seen } = namespace;
  if (changes.length === 0) {
    return null;
  }
  const publish = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const comment = textField(form, "comment");
    void run({ action: "publish", seen, comment, ...audienceOf(form) });
  };
  return (
    <section class="draft">
      <h2>Draft{editors.length === 0 ? "" : ` by ${editors.join(", ")}`}</h2>
      <DifferenceTable
        differences={changes}
        before={base === null ? "Now" : `Release ${base.release}`}
        after="Draft"
      />
      <form onSubmit={publish} class="stacked">
        <label>
          Comment <input name="comment" placeholder="reason" />
        </label>
        <Audience namespace={namespace} />
        <button type="submit" class="main">
          Publish
        </button>{" "}
        <button type="button" onClick={() => void run({ action: "discard", seen })}>
          Discard draft
        </button>
      </form>
    </section>
  );
}
