import { useState } from "preact/hooks";
import type { Namespace, Target } from "../api/responses.ts";
import { textField } from "../ui/text-field.ts";
import { parseTarget } from "./releases.ts";
import { TargetField } from "./target-field.tsx";

/** Selects the target of a release: all instances or some. */
export function Audience({ namespace }: { readonly namespace: Namespace }) {
  const [isForAll, setForAll] = useState(true);
  return (
    <fieldset>
      <legend>Target</legend>
      <label>
        <input type="radio" name="for" checked={isForAll} onChange={() => setForAll(true)} /> all
        instances
      </label>{" "}
      <label>
        <input type="radio" name="for" checked={!isForAll} onChange={() => setForAll(false)} />{" "}
        selected instances
      </label>
      {isForAll ? null : <TargetField namespace={namespace} />}
    </fieldset>
  );
}

/** Returns the action's `only` field, or nothing for all instances. */
export function audienceOf(form: HTMLFormElement): { readonly only?: Target } {
  const only = parseTarget(textField(form, "only"));
  return only === null ? {} : { only };
}
