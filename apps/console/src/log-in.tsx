import { Boxes, LogOut as LogOutIcon } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import { asApiError, findUser, logIn, logOut, type ApiError, type User } from "./api/client.ts";
import { useTask } from "./hooks/use-task.ts";
import { mayDiscard } from "./hooks/use-unsaved.ts";
import { Notice } from "./ui/notice.tsx";
import { textField } from "./ui/text-field.ts";

export function LogIn({
  cluster,
  endedUser,
  onUser,
  onLeave,
}: {
  readonly cluster: string;
  /** The user whose session has ended. */
  readonly endedUser?: string;
  readonly onUser: (user: User) => void;
  readonly onLeave?: () => void;
}) {
  const [error, setError] = useState<ApiError | null>(null);
  /** The session that another tab has begun. */
  const [other, setOther] = useState<User | null>(null);
  useEffect(() => {
    const look = (): void =>
      void findUser().then(
        (found) => setOther(found.token === "" ? null : found),
        () => setOther(null),
      );
    look();
    window.addEventListener("focus", look);
    return () => window.removeEventListener("focus", look);
  }, []);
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
      {other === null ? null : (
        <div class="banner warning row" role="status">
          Another tab is logged in as {other.user}.
          <button
            type="button"
            onClick={() => (other.user === endedUser || mayDiscard()) && onUser(other)}
          >
            Continue as {other.user}
          </button>
          <LogOut
            onDone={() => {
              setOther(null);
              onLeave?.();
            }}
          />
        </div>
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

/** Ends the browser's session, or says that it has not ended. */
export function LogOut({ onDone }: { readonly onDone: () => void }) {
  const { error, isBusy, run } = useTask();
  return (
    <>
      <button
        type="button"
        disabled={isBusy}
        onClick={() => mayDiscard() && run(() => logOut().then(onDone))}
      >
        <LogOutIcon /> Log out
      </button>
      {error === null ? null : (
        <p class="notice" role="alert">
          You are still logged in, because {error.message}. Try again.
        </p>
      )}
    </>
  );
}
