import type { LucideIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";

interface EmptyProps {
  readonly icon: LucideIcon;
  readonly title: string;
  /** Says how to fill the list. */
  readonly children?: ComponentChildren;
}

/** Stands in for an empty list. */
export function Empty({ icon: Icon, title, children }: EmptyProps) {
  return (
    <div class="empty">
      <Icon />
      <strong>{title}</strong>
      <p>{children}</p>
    </div>
  );
}
