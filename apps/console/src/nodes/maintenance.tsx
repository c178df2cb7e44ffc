import { useState } from "preact/hooks";
import type { ManagedNode } from "../api/responses.ts";
import { Confirmation } from "../ui/confirmation.tsx";
import { drain, replaceNode, riskText, type Successor } from "../overview/cluster.ts";
import { textField } from "../ui/text-field.ts";

const STEPS = {
  drain: "is going to stop for a while",
  lead: "is back, and may lead again",
  replace: "gives its place to another one",
  remove: "leaves for good",
} as const;
type Step = keyof typeof STEPS;

/** Leads through what is done to a node. Each step says first what it means. */
export function Maintenance({ nodes }: { readonly nodes: readonly ManagedNode[] }) {
  const [nodeId, setNodeId] = useState(0);
  const [step, setStep] = useState<Step>("drain");
  const node = nodes.find((each) => each.nodeId === nodeId);
  return (
    <section>
      <h2>Maintenance</h2>
      <p class="row">
        <span>
          Node{" "}
          <select
            value={nodeId}
            aria-label="Node"
            onChange={({ currentTarget }) => setNodeId(Number(currentTarget.value))}
          >
            <option value={0}>…</option>
            {nodes.map((each) => (
              <option key={each.nodeId} value={each.nodeId}>
                {each.nodeId}
              </option>
            ))}
          </select>
        </span>
        <select
          value={step}
          aria-label="What happens to it"
          onChange={({ currentTarget }) => setStep(currentTarget.value as Step)}
        >
          {Object.entries(STEPS).map(([name, text]) => (
            <option key={name} value={name}>
              {text}
            </option>
          ))}
        </select>
      </p>
      {node === undefined ? null : <StepForm key={`${nodeId} ${step}`} node={node} step={step} />}
    </section>
  );
}

function StepForm({ node, step }: { readonly node: ManagedNode; readonly step: Step }) {
  const { nodeId, isDrained, absence, departure } = node;
  const confirmation = { name: String(nodeId), label: "Number of the node" };
  switch (step) {
    case "drain":
      return isDrained ? (
        <p>It leads no group any more, and can be stopped.</p>
      ) : (
        <Confirmation {...confirmation} action="Drain" onConfirm={() => drain(nodeId, false)}>
          <p>
            It hands the lead of its groups to others, so that you can stop it without a pause for
            anybody. When it stops, {riskText(absence, "while it is away")}.
          </p>
        </Confirmation>
      );
    case "lead":
      return isDrained ? (
        <Confirmation {...confirmation} action="Let it lead" onConfirm={() => drain(nodeId, true)}>
          <p>It may lead groups again. Balance them afterwards.</p>
        </Confirmation>
      ) : (
        <p>It was not drained.</p>
      );
    case "replace":
      return (
        <Confirmation
          {...confirmation}
          action="Replace"
          onConfirm={(form) => replaceNode(nodeId, parseSuccessor(textField(form, "successor")))}
        >
          <p>
            The new node gets everything that node {nodeId} has, and then its place. No group has
            fewer copies meanwhile. Start it before, with <code>cluster.join</code> in its
            configuration.
          </p>
          <label>
            New node{" "}
            <input name="successor" placeholder="4=10.0.0.7:7001" pattern="\d+=.+:\d+" required />
          </label>
        </Confirmation>
      );
    case "remove":
      return (
        <Confirmation {...confirmation} action="Remove" onConfirm={() => replaceNode(nodeId, null)}>
          <p>
            Its groups move to other nodes where there are enough. Afterwards{" "}
            {riskText(departure, "without it")}. Its number never comes back.
          </p>
        </Confirmation>
      );
  }
}

/** From `4=10.0.0.7:7001`; an IPv6 address stands in brackets. */
function parseSuccessor(text: string): Successor {
  const [, nodeId = "", host = "", port = ""] = /^(\d+)=(.+):(\d+)$/u.exec(text.trim()) ?? [];
  return { nodeId: Number(nodeId), host: host.replace(/^\[(.*)\]$/u, "$1"), port: Number(port) };
}
