/** Returns a form field's value with LF line endings instead of the CRLF that forms submit. */
export function textField(form: HTMLFormElement, name: string): string {
  const value = new FormData(form).get(name);
  return typeof value === "string" ? value.replaceAll("\r\n", "\n") : "";
}
