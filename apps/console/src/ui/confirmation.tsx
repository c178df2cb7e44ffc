import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Notice } from "./notice.tsx";
import { useTask } from "../hooks/use-task.ts";

interface ConfirmationProps {
  /** What has to be typed: nobody does this by a slip. */
  readonly name: string;
  /** Of the field for it. */
  readonly label: string;
  /** What the button says. */
  readonly action: string;
  /** What it means, and what else there is to fill in. */
  readonly children: ComponentChildren;
  /** For one that a button has opened. */
  readonly onCancel?: () => void;
  readonly onConfirm: (form: HTMLFormElement) => Promise<void>;
}

/** A step that cannot be taken back, or puts something at risk. */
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
    <form onSubmit={submit} class="stacked">
      {children}
      <p>
        Type <code>{name}</code> to go on.
      </p>
      <p class="row">
        <input
          value={typed}
          aria-label={label}
          autocomplete="off"
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
        <button type="submit" class="danger" disabled={isBusy || typed !== name}>
          {isBusy ? "Under way…" : action}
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
