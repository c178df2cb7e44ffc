import { useState } from "preact/hooks";
import { Children } from "./children.tsx";
import { Deletion } from "./deletion.tsx";
import { Found } from "./found.tsx";
import { NewKey } from "./new-key.tsx";

interface DirectoryProps {
  readonly directory: string;
  readonly changes: number;
}

/** Shows a directory's contents, or the results of a search below it. */
export function Directory({ directory, changes }: DirectoryProps) {
  const [wanted, setWanted] = useState("");
  return (
    <>
      <input
        type="search"
        value={wanted}
        placeholder="Search by name"
        aria-label="Search by name"
        onInput={({ currentTarget }) => setWanted(currentTarget.value)}
      />
      {wanted === "" ? (
        <Children directory={directory} changes={changes} />
      ) : (
        <Found directory={directory} wanted={wanted} />
      )}
      <NewKey directory={directory} name="" />
      {directory === "" ? null : <Deletion name={directory} isDirectory />}
    </>
  );
}
