interface FilterProps {
  readonly label: string;
  readonly value: string;
  readonly onInput: (text: string) => void;
}

export function Filter({ label, value, onInput }: FilterProps) {
  return (
    <input
      type="search"
      value={value}
      placeholder={label}
      aria-label={label}
      onInput={({ currentTarget }) => onInput(currentTarget.value)}
    />
  );
}
