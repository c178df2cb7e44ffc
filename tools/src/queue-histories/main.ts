import { readFileSync } from "node:fs";
import { HistoryError } from "../histories/parse-history.ts";
import { checkQueueHistory } from "./check-queue-history.ts";
import { parseQueueHistory } from "./parse-queue-history.ts";

const [file] = process.argv.slice(2);
if (file === undefined) {
  console.error("usage: node tools/dist/src/queue-histories/main.js FILE.jsonl");
  process.exitCode = 2;
} else {
  try {
    const events = parseQueueHistory(readFileSync(file, "utf8"));
    const problems = checkQueueHistory(events);
    for (const problem of problems) {
      console.log(problem);
    }
    console.log(`${events.length} events, ${problems.length} problems`);
    process.exitCode = problems.length === 0 ? 0 : 1;
  } catch (error) {
    if (!(error instanceof HistoryError)) {
      throw error;
    }
    console.error(`${file}: ${error.message}`);
    process.exitCode = 2;
  }
}
