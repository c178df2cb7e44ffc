import { useState } from "preact/hooks";
import type { Namespace, Target } from "../api/responses.ts";
import { textField } from "../ui/text-field.ts";
import { parseTarget } from "./releases.ts";
import { TargetField } from "./target-field.tsx";

/** Who is to get a release: all instances, or some of them. */
export function Audience({ namespace }: { readonly namespace: Namespace }) {
  const [isForAll, setForAll] = useState(true);
  return (
    <fieldset>
      <legend>For</legend>
      <label>
        <input type="radio" name="for" checked={isForAll} onChange={() => setForAll(true)} /> all
        instances
      </label>{" "}
      <label>
        <input type="radio" name="for" checked={!isForAll} onChange={() => setForAll(false)} /> some
        of them
      </label>
      {isForAll ? null : <TargetField namespace={namespace} />}
    </fieldset>
  );
}

/** What an action says about them; nothing for all. */
export function audienceOf(form: HTMLFormElement): { readonly only?: Target } {
  const only = parseTarget(textField(form, "only"));
  return only === null ? {} : { only };
}
