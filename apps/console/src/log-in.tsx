import { Boxes } from "lucide-preact";
import { useState } from "preact/hooks";
import { asApiError, logIn, type ApiError, type User } from "./api/client.ts";
import { Notice } from "./ui/notice.tsx";
import { textField } from "./ui/text-field.ts";

export function LogIn({
  cluster,
  endedUser,
  onUser,
}: {
  readonly cluster: string;
  /** The user whose session has ended. */
  readonly endedUser?: string;
  readonly onUser: (user: User) => void;
}) {
  const [error, setError] = useState<ApiError | null>(null);
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    logIn(textField(form, "user"), textField(form, "password")).then(onUser, (failure: unknown) =>
      setError(asApiError(failure)),
    );
  };
  return (
    <main class="log-in">
      <div class="brand">
        <Boxes />
      </div>
      <h1>Log in to {cluster}</h1>
      {endedUser === undefined ? null : (
        <p role="status">
          Your session has ended, for example because the node restarted. Log in as {endedUser} to
          continue with your unsaved edits. Reloading the page discards them.
        </p>
      )}
      <form onSubmit={submit}>
        <label>
          User <input name="user" autocomplete="username" required autofocus />
        </label>
        <label>
          Password{" "}
          <input name="password" type="password" autocomplete="current-password" required />
        </label>
        <button type="submit" class="main">
          Log in
        </button>
      </form>
      <Notice error={error} />
    </main>
  );
}
