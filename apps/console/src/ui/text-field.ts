/** What stands in a field of a form; lines end as in files, not as forms send them. */
export function textField(form: HTMLFormElement, name: string): string {
  const value = new FormData(form).get(name);
  return typeof value === "string" ? value.replaceAll("\r\n", "\n") : "";
}
