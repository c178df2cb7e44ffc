import type { Instance } from "../api/responses.ts";
import { usePages } from "../ui/pages.tsx";
import { byId, releaseName, targetText } from "./releases.ts";

const PAGE_SIZE = 5;

/** Lists the instances. Those that fail or are outdated come first, and then those with the newest release. */
export function Instances({ instances }: { readonly instances: readonly Instance[] }) {
  const rank = ({ problem, release, due }: Instance): number =>
    problem === null ? Number(release !== due) : 2;
  const [shown, pages] = usePages(
    instances.toSorted((a, b) => rank(b) - rank(a) || b.release - a.release || byId(a, b)),
    PAGE_SIZE,
    "instances",
  );
  return (
    <section>
      <h2>Instances</h2>
      <p class="quiet" hidden={instances.length > 0}>
        No instances are subscribed to these settings.
      </p>
      <table hidden={instances.length === 0} class="instances">
        <tbody>
          {shown.map(({ id, addresses, labels, release, starting, due, problem }, at) => (
            <tr key={at} class={problem === null ? "" : "bad"}>
              <td>
                <strong>{id}</strong>
                <div class="quiet">
                  {[targetText({ labels }), ...addresses].filter((text) => text !== "").join(", ")}
                </div>
              </td>
              <td>
                {starting === undefined ? "runs" : "is starting"} {releaseName(starting ?? release)}
                {(starting ?? release) === due ? "" : `, assigned ${due}`}
                {problem === null ? "" : `: ${problem}`}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {pages}
    </section>
  );
}
