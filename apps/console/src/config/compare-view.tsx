import { useState } from "preact/hooks";
import type { Differences, Namespaces } from "../api/responses.ts";
import { useResponse } from "../hooks/use-response.ts";
import { Notice } from "../ui/notice.tsx";
import { DifferenceTable } from "./difference-table.tsx";
import { urlOf, type PartProps } from "./releases.ts";

/** Compares the live release with that of another namespace, such as staging with production. */
export function CompareView({ namespace: { namespace: name, seen }, reveal }: PartProps) {
  const [other, setOther] = useState("");
  const list = useResponse<Namespaces>("/console/config/?limit=0");
  const { value, error } = useResponse<Differences>(
    other === "" ? null : urlOf(name, { other, reveal }),
    seen,
  );
  return (
    <section>
      <p>
        <label>
          Compare the live release with{" "}
          <select value={other} onChange={({ currentTarget }) => setOther(currentTarget.value)}>
            <option value="">another namespace</option>
            {list.value?.namespaces
              .filter((each) => each !== name)
              .map((each) => (
                <option key={each} value={each}>
                  {each}
                </option>
              ))}
          </select>
        </label>
      </p>
      <Notice error={error ?? list.error} />
      {value === null ? null : (
        <DifferenceTable differences={value.differences} from={name} to={other} />
      )}
    </section>
  );
}
