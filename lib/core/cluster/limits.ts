/**
 * The limits that `doctor`, the built-in rules and the colours of the dashboard share. `warning` and `critical` are the
 * values of the released rules. Every other entry is a deliberate difference, and has its reason. No check and no colour
 * is milder than a rule that is enabled by default.
 */
export const limits = {
  /** The size of a database file as a share of its quota. */
  quotaShare: {
    info: 0.65,
    warning: 0.75,
    critical: 0.85,
    /** `etcdDatabaseQuotaLowSpace` keeps the value of etcd's monitoring mixin. */
    mixin: 0.95,
    /** Above this share, a disarmed NOSPACE alarm would soon be raised again. */
    disarm: 0.8,
  },
  /** The hours until the database reaches its quota. */
  /** A file that falls below this share of its size was defragmented, so its earlier growth forecasts nothing. */
  shrinkRatio: 0.95,
  quotaHoursLeft: {
    warning: 24,
    critical: 4,
    /** A colour wakes nobody, so it changes while there is still time to plan. */
    colour: { warning: 14 * 24, critical: 2 * 24 },
  },
  certificateDaysLeft: {
    warning: 14,
    critical: 3,
    /** `doctor` may be run only once a month. */
    doctor: { warning: 30, critical: 7 },
  },
  /** Free pages as a share of the database file. Smaller databases than `minBytes` are ignored. */
  freeShare: {
    warning: 0.5,
    minBytes: 100 * 1024 ** 2,
    /** `doctor` advises a defragmentation when OpenShift's etcd operator would start one. */
    doctor: 0.45,
  },
  /** The p99 of a WAL fsync, in seconds. */
  fsyncSeconds: {
    warning: 0.5,
    critical: 1,
    /** `doctor` judges the usual speed of a disk by etcd's FAQ. Half of the default election timeout risks an outage. */
    doctor: { warning: 0.01, critical: 0.5 },
  },
  /** The p99 of a backend commit, in seconds. */
  commitSeconds: { warning: 0.25, doctor: { warning: 0.025, critical: Number.POSITIVE_INFINITY } },
  /** The p99 of a round trip between members, in seconds. */
  roundTripSeconds: {
    warning: 0.15,
    /** A heartbeat that takes as long as the default election timeout triggers an election. */
    colour: { critical: 1 },
  },
  /** This suits a daily backup. */
  backupAgeHours: { warning: 26 },
  /** Kubernetes renews its Leases every ten seconds, so this is four missed renewals. */
  writeSilenceSeconds: { warning: 40 },
} as const

/** A quota that is only guessed is never critical. */
export function quotaLevel(share: number, isGuessed = false): 'critical' | 'warn' | 'neutral' {
  if (share >= limits.quotaShare.critical && !isGuessed) return 'critical'
  return share >= limits.quotaShare.warning ? 'warn' : 'neutral'
}

/** A small file is not worth a pause, unless its quota is small too. */
export const isWorthDefragmenting = (sizeBytes: number, quotaBytes: number | null): boolean =>
  sizeBytes >= limits.freeShare.minBytes || (quotaBytes !== null && quotaBytes > 0 && sizeBytes >= quotaBytes / 4)
