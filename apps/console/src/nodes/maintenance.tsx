import { useState } from "preact/hooks";
import type { ManagedNode } from "../api/responses.ts";
import { Confirmation } from "../ui/confirmation.tsx";
import { drain, replaceNode, riskText, type Successor } from "../overview/cluster.ts";
import { textField } from "../ui/text-field.ts";

const STEPS = {
  drain: "Drain before a stop",
  lead: "End the drain",
  replace: "Replace with a new node",
  remove: "Remove permanently",
} as const;
type Step = keyof typeof STEPS;
const DONE: Readonly<Record<Step, string>> = {
  drain: "is drained",
  lead: "can lead again",
  replace: "was replaced. Stop its process",
  remove: "was removed. Stop its process",
};

interface MaintenanceProps {
  readonly nodes: readonly ManagedNode[];
  readonly refresh: () => Promise<void>;
}

/** Guides the user through maintenance on a node. Each operation explains its effect first. */
export function Maintenance({ nodes, refresh }: MaintenanceProps) {
  const [nodeId, setNodeId] = useState(0);
  const [step, setStep] = useState<Step>("drain");
  const node = nodes.find((each) => each.nodeId === nodeId);
  const [outcome, setOutcome] = useState("");
  const perform = async (work: Promise<void>): Promise<void> => {
    setOutcome("");
    await work.finally(refresh);
    setOutcome(`Node ${nodeId} ${DONE[step]}.`);
  };
  return (
    <section onChange={() => setOutcome("")}>
      <h2>Maintenance</h2>
      <p>Choose a node to see how the action affects fault tolerance, before you confirm it.</p>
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
          aria-label="Operation"
          onChange={({ currentTarget }) => setStep(currentTarget.value as Step)}
        >
          {Object.entries(STEPS).map(([name, text]) => (
            <option key={name} value={name}>
              {text}
            </option>
          ))}
        </select>
      </p>
      <p role="status">{outcome}</p>
      {node === undefined ? null : <StepForm {...{ node, step, perform }} />}
    </section>
  );
}

interface StepFormProps {
  readonly node: ManagedNode;
  readonly step: Step;
  readonly perform: (work: Promise<void>) => Promise<void>;
}

function StepForm({ node, step, perform }: StepFormProps) {
  const { nodeId, isDrained, mayStop, absence, departure } = node;
  const confirmation = { name: String(nodeId), label: "Node id" };
  switch (step) {
    case "drain":
      return mayStop ? (
        <p>The node is drained and can be stopped.</p>
      ) : (
        <Confirmation
          {...confirmation}
          action="Drain"
          onConfirm={() => perform(drain(nodeId, false))}
        >
          <p>
            The node transfers its leaderships, so that you can stop it without interrupting
            clients. After the stop, {riskText(absence, "while it is down")}.
          </p>
        </Confirmation>
      );
    case "lead":
      return isDrained ? (
        <Confirmation
          {...confirmation}
          action="End drain"
          onConfirm={() => perform(drain(nodeId, true))}
        >
          <p>The node can lead groups again. Run a balance afterwards.</p>
        </Confirmation>
      ) : (
        <p>The node is not drained.</p>
      );
    case "replace":
      return (
        <Confirmation
          {...confirmation}
          action="Replace"
          onConfirm={(form) =>
            perform(replaceNode(nodeId, parseSuccessor(textField(form, "successor"))))
          }
        >
          <p>
            The new node copies all data of node {nodeId} and then replaces it. Every group keeps
            its replication factor. Start the new node first, with <code>cluster.join</code> in its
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
        <Confirmation
          {...confirmation}
          action="Remove"
          onConfirm={() => perform(replaceNode(nodeId, null))}
        >
          <p>
            The node's groups move to other nodes if there are enough. Afterwards,{" "}
            {riskText(departure, "without it")}. Its id cannot be reused.
          </p>
        </Confirmation>
      );
  }
}

/** Parses `4=10.0.0.7:7001`. An IPv6 address is in brackets. */
function parseSuccessor(text: string): Successor {
  const [, nodeId = "", host = "", port = ""] = /^(\d+)=(.+):(\d+)$/u.exec(text.trim()) ?? [];
  return { nodeId: Number(nodeId), host: host.replace(/^\[(.*)\]$/u, "$1"), port: Number(port) };
}
