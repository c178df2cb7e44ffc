import { Search } from "lucide-preact";

interface FilterProps {
  readonly label: string;
  readonly placeholder?: string;
  readonly value: string;
  readonly onInput: (text: string) => void;
}

export function Filter({ label, placeholder = label, value, onInput }: FilterProps) {
  return (
    <span class="filter">
      <Search />
      <input
        type="search"
        value={value}
        placeholder={placeholder}
        aria-label={label}
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
      />
    </span>
  );
}
