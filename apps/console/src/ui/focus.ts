/** A `ref` for an element that replaces the focused button. */
export function focus(element: HTMLElement | null): void {
  element?.focus();
}

/** Returns a key handler that closes a confirmation. */
export function onEscape(close?: () => void): (event: KeyboardEvent) => void {
  return ({ key }) => (key === "Escape" ? close?.() : undefined);
}
