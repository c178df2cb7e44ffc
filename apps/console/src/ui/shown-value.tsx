import { Eye, EyeOff } from "lucide-preact";
import { beginReveal } from "../api/client.ts";
import type { Shown } from "../api/responses.ts";
import { mayDiscard } from "../hooks/use-unsaved.ts";
import { sizeText } from "./size-text.ts";

/** Shows a value. A description of a value has another style than any text. */
export function ShownValue({ value }: { readonly value: Shown | undefined }) {
  if (value === undefined) {
    return null;
  }
  if (typeof value === "string") {
    return value === "" ? <i>empty</i> : <code>{value}</code>;
  }
  if (value === null) {
    return <i>empty directory</i>;
  }
  return "bytes" in value ? <i>binary, {sizeText(value.bytes)}</i> : <i>•••••• masked</i>;
}

interface RevealProps {
  readonly reveal: boolean;
  readonly onChange: (reveal: boolean) => void;
}

/** Masking drops the unsaved edits, because they can contain secrets. */
export function Reveal({ reveal, onChange }: RevealProps) {
  const toggle = (): void => {
    if (!reveal || mayDiscard()) {
      beginReveal();
      onChange(!reveal);
    }
  };
  return (
    <button type="button" onClick={toggle}>
      {reveal ? <EyeOff /> : <Eye />}
      {reveal ? "Mask secrets" : "Reveal secrets"}
    </button>
  );
}
