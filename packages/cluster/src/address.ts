export { formatAddress, parseAddress, type HostPort } from "@dt/codec/internal";
