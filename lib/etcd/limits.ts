/** The maximum response size. A request can be 1.5 MiB, and a watch batch many times that. */
export const receiveLimitBytes = 64 * 1024 * 1024

/**
 * The HTTP/2 window, which bounds how much a member can send ahead of the reader. With Node's default of 64 KiB, a
 * watch that is catching up would stall on every round trip.
 */
export const flowControlWindowBytes = 8 * 1024 * 1024

/** etcd rejects clients that ping more often than every 5 s. */
export const keepaliveIntervalMs = 10_000
export const keepaliveTimeoutMs = 5_000

/** A member that does not respond to a unary call within this time is unreachable. */
export const callDeadlineMs = 5_000

/** If a watch gets no first response within this time, the next endpoint is tried. */
export const watchOpenDeadlineMs = 10_000

/** The deadline for the probe that diagnoses a failed connection. */
export const probeDeadlineMs = 3_000

/** The largest backlog of changes that a watch may make etcd load. etcd's peak memory use is several times this. */
export const historyLimitBytes = 1024 ** 3

/** The target size of one keyspace page. */
export const pageBytes = 4 * 1024 * 1024

/** The maximum size of a `/metrics` response. etcd's is 150 to 300 KB. */
export const metricsTextLimitBytes = 16 * 1024 * 1024

/** The minimum memory that a decoded event uses, however small its key and value are. */
export const decodedEventBytes = 512
