/** The health statuses that rules can assign, both built in and from the configuration file. */

export const healthStatuses = ['Healthy', 'Progressing', 'Degraded', 'Suspended', 'Unknown'] as const
export type HealthStatus = (typeof healthStatuses)[number]

/** Exactly one of `field` and `condition` is set. */
export interface HealthCheck {
  /** A path such as `status.state`. */
  readonly field?: string | undefined
  /** The type of a condition. Its status is compared. */
  readonly condition?: string | undefined
  /** Compared as text, ignoring case. Without it, a field must exist and a condition must be True. */
  readonly in?: readonly (string | number | boolean)[] | undefined
  readonly health: HealthStatus
  readonly reason?: string | undefined
}

export interface HealthRule {
  /** An API group. `*.example.com` matches its subgroups. */
  readonly group: string
  /** Absent for all kinds of the group. */
  readonly kinds?: readonly string[] | undefined
  /** The first check that matches decides. Otherwise the general conventions apply. */
  readonly checks?: readonly HealthCheck[] | undefined
  readonly ignoreConditions?: readonly string[] | undefined
  /** The status omits ready and available replica counts of zero. */
  readonly omitsZeroCounts?: boolean | undefined
}

export const needsAttention = (health: HealthStatus): boolean => health === 'Progressing' || health === 'Degraded'
