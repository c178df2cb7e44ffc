/** "host:port", with brackets around an IPv6 address: as messages show it and addresses are compared. */
export function addressText({
  host,
  port,
}: {
  readonly host: string;
  readonly port: number;
}): string {
  return /:/u.test(host) ? `[${host}]:${port}` : `${host}:${port}`;
}
