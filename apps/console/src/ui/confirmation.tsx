import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { focus, onEscape } from "./focus.ts";
import { Notice } from "./notice.tsx";
import { useTask } from "../hooks/use-task.ts";

interface ConfirmationProps {
  /** The text that the user must type to confirm. */
  readonly name: string;
  /** What else identifies the operation and its object. */
  readonly scope?: string;
  /** Label of the input field. */
  readonly label: string;
  /** Label of the button. */
  readonly action: string;
  /** The explanation and any further fields. */
  readonly children: ComponentChildren;
  /** Adds a cancel button, and moves the focus to the field. */
  readonly onCancel?: () => void;
  readonly onConfirm: (form: HTMLFormElement) => Promise<void>;
}

/** Confirms an irreversible or risky operation. Text that was typed for one object never confirms another. */
export function Confirmation(props: ConfirmationProps) {
  return <Form key={JSON.stringify([props.action, props.scope, props.name])} {...props} />;
}

function Form({ name, label, action, children, onCancel, onConfirm }: ConfirmationProps) {
  // A field cannot hold a line break, and a page shows several spaces as one.
  const wanted = /^\s|\s$|\s\s|[^\S ]|\p{C}/u.test(name) ? quoted(name) : name;
  const [typed, setTyped] = useState("");
  const { error, isBusy, run } = useTask();
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    run(async () => {
      await onConfirm(form);
      setTyped("");
    });
  };
  return (
    <form
      onSubmit={submit}
      onKeyDown={onEscape(onCancel)}
      class="stacked confirmation banner warning"
    >
      {children}
      <p>
        Type <code>{wanted}</code> to confirm.
      </p>
      <p class="row">
        <input
          value={typed}
          aria-label={label}
          autocomplete="off"
          ref={onCancel === undefined ? null : focus}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
        <button type="submit" class="danger main" disabled={isBusy || typed !== wanted}>
          {isBusy ? "In progress…" : action}
        </button>
        {onCancel === undefined ? null : (
          <button type="button" onClick={onCancel}>
            Cancel
          </button>
        )}
      </p>
      <Notice error={error} />
    </form>
  );
}

/** Writes a name as a JSON string in which every space and invisible character is an escape. */
function quoted(name: string): string {
  return JSON.stringify(name).replaceAll(
    /[\s\p{C}]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
