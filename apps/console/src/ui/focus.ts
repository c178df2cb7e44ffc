/** A `ref` for an element that replaces the focused button. */
export function focus(element: HTMLElement | null): void {
  element?.focus();
}
