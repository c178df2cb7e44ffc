/** Formats "host:port", with brackets around an IPv6 address. Used in messages and to compare addresses. */
export function addressText({
  host,
  port,
}: {
  readonly host: string;
  readonly port: number;
}): string {
  return /:/u.test(host) ? `[${host}]:${port}` : `${host}:${port}`;
}
