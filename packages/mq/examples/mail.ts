// Processes jobs until Ctrl-C. With several instances, any free worker receives the next job.
import { connect } from "@dt/mq";

await using mq = await connect(`127.0.0.1:${process.argv[2] ?? 7001}`);
await using mail = mq.worker("mail", "orders", {
  onError: (error) => void process.stderr.write(`${String(error)}\n`),
});
process.once("SIGINT", () => void mail.close());

await mail.run(
  async (message, job) => {
    if (job.tries === 1) {
      throw new Error("the mail server is busy"); // The job is retried after one second.
    }
    process.stdout.write(`sent ${String(message.key)} a mail about ${message.text()}\n`);
  },
  { concurrency: 10 },
);
