/**
 * Per-caller and total limits of the server. Normal use reaches none of them: 30 users with 10 tabs each, behind one
 * address, make at most about 1,000 requests per second and keep 300 streams open.
 */
export const limits = {
  /** The size limit for the request line and all headers. An authenticating proxy's cookies can take half of it. */
  headerBytes: 32 * 1024,
  /** The longest URL. It is generous, because a URL can contain a long, percent-encoded etcd key. */
  urlBytes: 16 * 1024,
  /** Timeouts for receiving the headers and the whole request. */
  headersTimeoutMs: 20_000,
  requestTimeoutMs: 60_000,
  /** A client that reads nothing of its response for this long is disconnected. */
  writeTimeoutMs: 60_000,
  /** This exceeds the idle timeout of common proxies, so they never reuse a connection that the server is closing. */
  keepAliveTimeoutMs: 75_000,
  connections: 5_000,
  /** Requests allowed per 10 seconds. A user is identified by session or token. */
  requestsPerAddress: 20_000,
  requestsPerUser: 5_000,
  /** The limits on concurrent requests that may read the whole history, such as exports and backtests. */
  costlyPerCaller: 8,
  costlyTotal: 24,
  streamsPerCaller: 500,
  streamsTotal: 2_000,
} as const

export type Limits = { readonly [name in keyof typeof limits]: number }
