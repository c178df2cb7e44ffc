import type { Socket } from "node:net";

/** The default time for a peer to read the last bytes and close its side. */
export const LINGER_MS = 1000;

/**
 * Sends the last bytes and closes the socket. Incoming bytes are read and discarded, because
 * closing with unread bytes resets the connection and the peer may lose what was sent. The caller
 * must have removed its listeners, except one for "error".
 */
export function closeGracefully(socket: Socket, bytes: Buffer | null, lingerMs: number): void {
  if (socket.destroyed) {
    return;
  }
  const timer = setTimeout(() => socket.destroy(), lingerMs).unref();
  socket.once("close", () => clearTimeout(timer));
  if (bytes === null) {
    socket.end();
  } else {
    socket.end(bytes);
  }
  socket.resume();
}
