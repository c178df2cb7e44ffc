import type { LucideIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { isUserRestricted } from "../api/client.ts";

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

/** The title of an empty list, from which permissions may have hidden rows. */
export function noneText(things: string, ending: string = " yet"): string {
  return `No ${things}${isUserRestricted() ? " that you may read" : ending}.`;
}
