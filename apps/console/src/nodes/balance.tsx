import { useState } from "preact/hooks";
import type { Moves } from "../api/responses.ts";
import { countText } from "../ui/count-text.ts";
import { Notice } from "../ui/notice.tsx";
import { balance } from "../overview/cluster.ts";
import { useTask } from "../hooks/use-task.ts";

/** Rebalances the groups, with a preview of the moves. */
export function Balance() {
  const [shown, setShown] = useState<Moves | null>(null);
  const [outcome, setOutcome] = useState("");
  const { error, isBusy, run } = useTask();
  const plan = shown?.moves ?? null;
  const showPlan = (): void =>
    run(async () => {
      setOutcome("");
      setShown(await balance());
    });
  const applyPlan = (): void =>
    run(async () => {
      const { moves } = await balance(shown?.plan).finally(() => setShown(null));
      setOutcome(`The balance is complete after ${countText(moves.length, "move")}.`);
    });
  return (
    <section>
      <h2>Balance</h2>
      <p>Spreads groups and their leaders evenly over the nodes, one group at a time.</p>
      <button type="button" disabled={isBusy} onClick={showPlan}>
        Show plan
      </button>
      {plan?.length === 0 ? <p>Nothing to move.</p> : null}
      {plan === null || plan.length === 0 ? null : (
        <>
          <ul>
            {plan.map(({ groupId, members, leaderId }, at) => (
              <li key={at}>
                Group {groupId}: nodes {members.join(", ")}
                {leaderId === 0 ? "" : `, led by ${leaderId}`}
              </li>
            ))}
          </ul>
          <button type="button" class="main" disabled={isBusy} onClick={applyPlan}>
            Apply plan
          </button>
        </>
      )}
      <p role="status">{outcome}</p>
      <Notice error={error} />
    </section>
  );
}
