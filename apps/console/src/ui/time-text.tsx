import { durationText } from "./count-text.ts";

/** Shows a time relative to now, with the exact time as a tooltip. */
export function TimeText({ ms }: { readonly ms: number }) {
  const aheadMs = ms - Date.now();
  const text = durationText(Math.abs(aheadMs));
  return (
    <time title={new Date(ms).toLocaleString()}>{aheadMs > 0 ? `in ${text}` : `${text} ago`}</time>
  );
}
