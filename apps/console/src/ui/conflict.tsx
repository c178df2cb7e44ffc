import type { ComponentChildren } from "preact";

interface ConflictProps {
  readonly title: string;
  /** Shows both values. */
  readonly children: ComponentChildren;
  /** Label of the button that leaves the other user's values. */
  readonly refusal: string;
  readonly onDecide: (isMine: boolean) => void;
}

function show(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}

/** Asks whether the user's edits should replace those of another user. */
export function Conflict({ title, children, refusal, onDecide }: ConflictProps) {
  return (
    <div class="banner warning conflict" role="alert" ref={show}>
      <strong>{title}</strong>
      {children}
      <p class="row">
        <button type="button" class="danger main" onClick={() => onDecide(true)}>
          Replace with mine
        </button>
        <button type="button" onClick={() => onDecide(false)}>
          {refusal}
        </button>
      </p>
    </div>
  );
}
