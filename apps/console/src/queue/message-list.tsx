import { Inbox } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import type { Message, Messages } from "../api/responses.ts";
import { countText } from "../ui/count-text.ts";
import { Notice } from "../ui/notice.tsx";
import { readable } from "../ui/readable.ts";
import { textField } from "../ui/text-field.ts";
import { useTask } from "../hooks/use-task.ts";
import { readMessages, readWhole, sendBack, type Start } from "./topics.ts";
import { Empty } from "../ui/empty.tsx";

/** The header that says why a message is a dead letter. */
const REASON = "dead-letter-reason";

interface MessageListProps {
  readonly topic: string;
  readonly partition: number;
}

/** Shows a page of messages from an offset or a time, initially those at `first`. */
export function MessageList({
  topic,
  partition,
  isCompacted,
  first,
}: MessageListProps & { readonly isCompacted: boolean; readonly first: Start }) {
  const [page, setPage] = useState<Messages | null>(null);
  const { error, isBusy, run } = useTask();
  const show = (start: Start): void =>
    run(async () => setPage(await readMessages(topic, partition, start)));
  useEffect(() => show(first), [topic, partition]);
  const search = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const [offset, time] = [textField(form, "offset"), textField(form, "time")];
    const byTime = time === "" ? null : { time: Date.parse(time) };
    show(offset === "" ? byTime : { offset: Number(offset) });
  };
  const messages = page?.messages ?? [];
  const next = (messages.at(-1)?.offset ?? Infinity) + 1;
  const before = messages[0]?.offset ?? 0;
  const expand = (offset: number): void =>
    run(async () => {
      const whole = await readWhole(topic, partition, offset);
      const replaced = messages.flatMap((each) => (each.offset === offset ? (whole ?? []) : each));
      setPage(page && { ...page, messages: replaced });
    });
  return (
    <section>
      <h2>Messages of partition {partition}</h2>
      <form onSubmit={search} class="inline">
        <label>
          From offset <input name="offset" type="number" min={0} />
        </label>
        <label>
          or time <input name="time" type="datetime-local" step={1} />
        </label>
        <button type="submit" disabled={isBusy}>
          Show
        </button>
        <button type="button" disabled={isBusy} onClick={() => show(null)}>
          Latest
        </button>
        {page !== null && before > page.startOffset ? (
          <button type="button" disabled={isBusy} onClick={() => show({ before })}>
            Previous
          </button>
        ) : null}
        {page !== null && next < page.nextOffset ? (
          <button type="button" disabled={isBusy} onClick={() => show({ offset: next })}>
            Next
          </button>
        ) : null}
      </form>
      <Notice error={error} />
      <DeadLetters key={messages[0]?.offset} {...{ topic, partition, messages }} />
      {page !== null && messages.length === 0 ? <Empty icon={Inbox} title="No messages." /> : null}
      <ol class="messages">
        {messages.map((message, at) => (
          <li key={message.offset}>
            <Gap count={message.offset - (messages[at - 1]?.offset ?? Infinity) - 1} />
            <Shown
              message={message}
              absent={isCompacted ? "tombstone" : "no value"}
              onExpand={() => isBusy || expand(message.offset)}
            />
          </li>
        ))}
      </ol>
    </section>
  );
}

function Gap({ count }: { readonly count: number }) {
  return count > 0 ? <i class="gap">{countText(count, "message")} removed by compaction</i> : null;
}

/** Resends the dead letters on a page. */
function DeadLetters({
  topic,
  partition,
  messages,
}: MessageListProps & Pick<Messages, "messages">) {
  const [sent, setSent] = useState<number | null>(null);
  const { error, isBusy, run } = useTask();
  const letters = messages.filter(({ origin }) => origin !== null);
  const [first] = letters;
  if (first === undefined) {
    return null;
  }
  const origins = [...new Set(letters.map(({ origin }) => origin))].join(", ");
  const count = (letters.at(-1)?.offset ?? 0) - first.offset + 1;
  const send = (): void =>
    run(async () => setSent(await sendBack(topic, partition, first.offset, count)));
  return (
    <div class="row">
      {sent === null ? (
        <>
          <span>
            {letters.length} dead letters on this page. If you resend them, they return to their
            queues, and all consumers of {origins} receive them again.
          </span>
          <button type="button" disabled={isBusy} onClick={send}>
            Resend
          </button>
        </>
      ) : (
        `Resent ${sent} to ${origins}. They also remain in this topic.`
      )}
      <Notice error={error} />
    </div>
  );
}

interface ShownProps {
  readonly message: Message;
  /** Describes a null value. */
  readonly absent: string;
  readonly onExpand: () => void;
}

/** Shows a message as an expandable row. */
function Shown({ message, absent, onExpand }: ShownProps) {
  const { offset, timestampMs, key, value, headers } = message;
  const reason = headers.find(([name]) => name === REASON)?.[1];
  return (
    <details>
      <summary>
        <span class="offset">{offset}</span>
        <time title={new Date(timestampMs).toLocaleString()}>{clockOf(new Date(timestampMs))}</time>
        <span class="key">{key}</span>
        <span class="preview">
          {reason === undefined ? null : <span class="reason">{reason} </span>}
          {value ?? <i>{absent}</i>}
        </span>
      </summary>
      {headers.length === 0 ? null : (
        <dl class="facts">
          {headers.map(([name, text]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{text}</dd>
            </div>
          ))}
        </dl>
      )}
      <pre tabIndex={0}>{value === null ? <i>{absent}</i> : readable(value)}</pre>
      {message.isCut ? (
        <button type="button" onClick={onExpand}>
          Show the whole message
        </button>
      ) : null}
    </details>
  );
}

/** Includes the date unless it is today. */
function clockOf(time: Date): string {
  const isToday = time.toDateString() === new Date().toDateString();
  return isToday ? time.toLocaleTimeString() : time.toLocaleString();
}
