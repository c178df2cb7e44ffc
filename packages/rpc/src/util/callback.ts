/**
 * A function of the program that is told of something. It may be async: what it rejects with counts as what it
 * throws.
 */
export type Callback<Event extends readonly unknown[]> =
  | ((...event: Event) => void)
  | ((...event: Event) => Promise<unknown>);
