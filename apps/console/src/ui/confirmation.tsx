import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { focus, onEscape } from "./focus.ts";
import { Notice } from "./notice.tsx";
import { useTask } from "../hooks/use-task.ts";

interface ConfirmationProps {
  /** The text that the user must type to confirm. */
  readonly name: string;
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

/** Confirms an irreversible or risky operation. */
export function Confirmation({
  name,
  label,
  action,
  children,
  onCancel,
  onConfirm,
}: ConfirmationProps) {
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
        Type <code>{name}</code> to confirm.
      </p>
      <p class="row">
        <input
          value={typed}
          aria-label={label}
          autocomplete="off"
          ref={onCancel === undefined ? null : focus}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
        <button type="submit" class="danger main" disabled={isBusy || typed !== name}>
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
