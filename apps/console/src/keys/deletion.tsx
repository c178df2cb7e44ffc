import { useRef } from "preact/hooks";
import { Confirmation } from "../ui/confirmation.tsx";
import { deleteKey, routeOf } from "./tree.ts";

interface DeletionProps {
  readonly name: string;
  readonly parent: string;
  readonly isDirectory: boolean;
  /** The revision that the page shows. */
  readonly revision: number;
}

export function Deletion({ name, parent, isDirectory, revision }: DeletionProps) {
  /** The revision at which the user opened the form. A second attempt uses the one that the page shows by then. */
  const opened = useRef<number | null>(null);
  const remove = async (): Promise<void> => {
    const seen = opened.current ?? revision;
    opened.current = null;
    await deleteKey(name, isDirectory, seen);
    location.hash = routeOf(parent);
  };
  return (
    <details>
      <summary onClick={() => (opened.current = revision)}>Delete</summary>
      <Confirmation
        name={name}
        scope={isDirectory ? "directory" : "key"}
        label="Name of the key to delete"
        action="Delete"
        onConfirm={remove}
      >
        <p>This deletes {isDirectory ? "the directory and all its contents" : "the key"}.</p>
      </Confirmation>
    </details>
  );
}
