import type { ClientCredentials } from "./mechanism.ts";

/** What built-in credentials were made from. Unlike the credentials, it can be sent to another thread. */
export type CredentialSource =
  | { readonly kind: "certificate" }
  | { readonly kind: "scram"; readonly user: string; readonly password: string }
  | { readonly kind: "token"; readonly token: string; readonly allowPlaintext: boolean };

/** A property would show the secret when the options are logged. */
export const CREDENTIAL_SOURCES: WeakMap<ClientCredentials, CredentialSource> = new WeakMap();

export function withSource(source: CredentialSource, made: ClientCredentials): ClientCredentials {
  CREDENTIAL_SOURCES.set(made, source);
  return made;
}
