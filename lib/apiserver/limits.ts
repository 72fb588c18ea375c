/** The limits of the API server source. Tests override them. */
export interface ApiLimits {
  /** Objects per list page. client-go uses the same number. */
  readonly pageObjects: number
  /** The maximum size of a list or discovery response. */
  readonly responseBytes: number
  /** The maximum length of a watch line. It allows for etcd's largest object (1.5 MiB) as JSON, with a margin. */
  readonly lineBytes: number
  /** The timeout for the response headers. */
  readonly responseTimeoutMs: number
  /** How long a request waits for a credential plugin before it reports that a sign-in may be needed. */
  readonly credentialMs: number
  /** A plugin is restarted after this long, because it does not notice a sign-in that happened elsewhere. */
  readonly pluginRunMs: number
  /** The first pause before a plugin is run again, if it failed or its credential was rejected. It then doubles. */
  readonly pluginRetryMs: number
  /** How long credentials are cached, as client-go does for token files. */
  readonly credentialKeepMs: number
  /** The minimum duration of a watch. The requested timeout is randomized, up to twice this value. */
  readonly watchSeconds: number
  /**
   * Replaces `watchSeconds` for a watch that gets no bookmarks. If the resource is idle, its resume revision advances
   * only when the watch ends. The watch must be short, because the API server keeps only five minutes of history.
   */
  readonly noBookmarkWatchSeconds: number
  /** A watch that has been open for this long counts as working, even if it has delivered nothing. */
  readonly stableWatchMs: number
  /** The API server sends a bookmark this often, if it sends any. */
  readonly bookmarkSeconds: number
  /** The duration of the watch that tests whether a silent resource is idle. */
  readonly testWatchSeconds: number
  /** How late a bookmark or the end of a watch may be. */
  readonly overdueMs: number
  /** The discovery interval. A change of a CRD or an APIService triggers discovery earlier. */
  readonly discoverEveryMs: number
  /** The delay from a CRD or APIService change to discovery. It merges a burst of changes into one discovery. */
  readonly discoverSoonMs: number
  /** The delay before a failed discovery is repeated. */
  readonly rediscoverMs: number
  /** How often each resource's frontier (the revision up to which it is complete) is reported for saving. */
  readonly frontiersEveryMs: number
  /** How long a missing revision blocks the release of later revisions, if all streams are open. */
  readonly holdMs: number
  /** Replaces `holdMs` while a watch that may still deliver the missing revision is disconnected. */
  readonly holdUnopenedMs: number
  /** How long a revision that contains deletes waits for more deletes. One expired lease can delete many objects. */
  readonly settleMs: number
  /** The limit of the merge buffer. Above it, revisions are released early and streams are paused. */
  readonly heldBytes: number
  /** The maximum number of concurrent discovery and list requests. */
  readonly requests: number
  /** The number of lists that the first read requests at a time. Each holds one page in memory until its turn. */
  readonly firstLists: number
  /** A first read that has run for longer keeps its lists if the server fails. A shorter one is repeated, to avoid gaps. */
  readonly repeatFirstReadMs: number
  /** If a list or a page fails after this long, its size can be the cause. */
  readonly slowListMs: number
  /** A slower request no longer counts towards `requests`. */
  readonly slotMs: number
  /** How long other resources wait for one that does not respond. See `readPage`. */
  readonly patienceMs: number
  /** The longest delay between the attempts to read a resource that fails while others work. */
  readonly retryAloneMs: number
  /** The maximum number of requests with which one re-list recovers skipped versions. */
  readonly traceRequests: number
  /** A stream that has been failing for this long is reported in the cluster's status. */
  readonly reportFailureAfterMs: number
}

export const apiLimits: ApiLimits = {
  pageObjects: 500,
  responseBytes: 256 * 1024 * 1024,
  lineBytes: 16 * 1024 * 1024,
  responseTimeoutMs: 30_000,
  credentialMs: 10_000,
  pluginRunMs: 180_000,
  pluginRetryMs: 5_000,
  credentialKeepMs: 60_000,
  watchSeconds: 300,
  noBookmarkWatchSeconds: 60,
  stableWatchMs: 5_000,
  bookmarkSeconds: 60,
  testWatchSeconds: 5,
  overdueMs: 10_000,
  discoverEveryMs: 60_000,
  discoverSoonMs: 500,
  rediscoverMs: 15_000,
  frontiersEveryMs: 5_000,
  holdMs: 1_000,
  holdUnopenedMs: 10_000,
  settleMs: 100,
  heldBytes: 64 * 1024 * 1024,
  requests: 8,
  firstLists: 4,
  repeatFirstReadMs: 60_000,
  slowListMs: 3_000,
  slotMs: 1_000,
  patienceMs: 3_000,
  retryAloneMs: 60_000,
  traceRequests: 300,
  reportFailureAfterMs: 10_000,
}
