import { Confirmation } from "../ui/confirmation.tsx";
import { deleteKey, routeOf } from "./tree.ts";

interface DeletionProps {
  readonly name: string;
  readonly parent: string;
  readonly isDirectory: boolean;
}

export function Deletion({ name, parent, isDirectory }: DeletionProps) {
  const remove = async (): Promise<void> => {
    await deleteKey(name, isDirectory);
    location.hash = routeOf(parent);
  };
  return (
    <details>
      <summary>Delete</summary>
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
