// Lines that other tools leave in a file. A properties file would store them as keys, and a quoted value would include them.
import { lineAt } from "./decode-text.ts";
import type { Reading } from "../reading.ts";
import type { SourceFormat } from "../source-format.ts";

const CONFLICT = /^(?:<{7}|>{7}|\|{7})(?: |$)/mu;
/** In a value of several lines, this is more likely the underline of a heading. Only the other markers prove a conflict there. */
const CONFLICT_DIVIDER = /^={7}$/mu;
const CODE_FENCE = /^\s*```/u;

/** Reports the markers of a merge conflict and a Markdown code fence. Returns false if there are any. */
export function checkLines(text: string, format: SourceFormat, { problems }: Reading): boolean {
  const marker =
    CONFLICT.exec(text) ?? (format === "properties" ? CONFLICT_DIVIDER.exec(text) : null);
  if (marker !== null) {
    const message = `line ${lineAt(text, marker.index)}: a merge conflict marker; resolve the conflict`;
    problems.push({ path: "", message });
    return false;
  }
  if (CODE_FENCE.test(text)) {
    const message = "the text is in a Markdown code fence; remove the lines with ```";
    problems.push({ path: "", message });
    return false;
  }
  return true;
}
