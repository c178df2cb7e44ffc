/** An application callback. It may be async, and a rejection is treated like a thrown error. */
export type Callback<Event extends readonly unknown[]> =
  | ((...event: Event) => void)
  | ((...event: Event) => Promise<unknown>);
