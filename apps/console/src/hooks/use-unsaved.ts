import { useLayoutEffect } from "preact/hooks";

/** The number of forms that hold unsaved text. */
let count = 0;

window.addEventListener("beforeunload", (event) => count > 0 && event.preventDefault());

/** Declares that a component holds text which the user has typed and not saved. */
export function useUnsaved(isUnsaved: boolean): void {
  useLayoutEffect(() => {
    count += Number(isUnsaved);
    return () => void (count -= Number(isUnsaved));
  }, [isUnsaved]);
}

/** Call it before a step that drops the page's forms. It asks the user if they hold unsaved text. */
export function mayDiscard(): boolean {
  return count === 0 || window.confirm("Discard your unsaved edits?");
}
