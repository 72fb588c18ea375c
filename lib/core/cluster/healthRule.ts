/** The health statuses that built-in and configured rules can assign. */
export const healthStatuses = ['Healthy', 'Progressing', 'Degraded', 'Suspended', 'Unknown'] as const
export type HealthStatus = (typeof healthStatuses)[number]

/** A test that assigns `health` to the objects that match it. Exactly one of `field` and `condition` is set. */
export interface HealthCheck {
  /** A path such as `status.state`. */
  readonly field?: string | undefined
  /** The type of a condition, such as `Ready`. The condition's status is compared with `in`. */
  readonly condition?: string | undefined
  /** The matching values, compared as text, ignoring case. By default, a field must exist or a condition be True. */
  readonly in?: readonly (string | number | boolean)[] | undefined
  /** A condition with this reason does not match. Only built-in rules set it. */
  readonly unlessReason?: string | undefined
  readonly health: HealthStatus
  readonly reason?: string | undefined
}

export interface HealthRule {
  /** An API group. `*.example.com` matches its subgroups. */
  readonly group: string
  /** Limits the rule to these kinds. By default, it applies to the whole group. */
  readonly kinds?: readonly string[] | undefined
  /** The first matching check sets the health. If none matches, the usual Kubernetes status conventions apply. */
  readonly checks?: readonly HealthCheck[] | undefined
  readonly ignoreConditions?: readonly string[] | undefined
  /** Treats a missing count of ready or available replicas as zero. */
  readonly omitsZeroCounts?: boolean | undefined
}

/** One of Argo CD's Lua health checks. */
export interface HealthScript {
  /** `GROUP/KIND`, in which `*` matches any text. */
  readonly pattern: string
  readonly source: string
}

export const needsAttention = (health: HealthStatus): boolean => health === 'Progressing' || health === 'Degraded'
