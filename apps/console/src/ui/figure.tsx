import type { LucideIcon } from "lucide-preact";

interface FigureProps {
  readonly icon: LucideIcon;
  readonly label: string;
  readonly value: string;
  readonly unit?: string;
  readonly isBad?: boolean;
}

/** A large number in a `<dl class="figures">`. */
export function Figure({ icon: Icon, label, value, unit, isBad = false }: FigureProps) {
  return (
    <div class={isBad ? "bad" : ""}>
      <dt>
        <Icon /> {label}
      </dt>
      <dd>
        {value} <small>{unit}</small>
      </dd>
    </div>
  );
}
