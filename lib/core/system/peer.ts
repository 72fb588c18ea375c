/** Who is at the other end of a request's connection. `owner` is the account that runs the server. */
export type Peer = 'owner' | `uid ${number}` | 'forwarded' | 'unknown'

/** The request header in which the web server passes the peer to the handlers. It replaces a client's value. */
export const peerHeader = 'etcdscope-peer'
