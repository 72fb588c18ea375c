/** Whether a server that listens on this host is reachable only from this machine. */
export function isLoopback(host: string): boolean {
  return /^(127(\.\d{1,3}){3}|\[?::1\]?|localhost)$/i.test(host)
}
