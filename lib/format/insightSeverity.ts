import type { Insight, InsightKind } from '../contract'

const infoKinds: ReadonlySet<InsightKind> = new Set(['PodsGated', 'RolloutPaused', 'StaleConfig', 'HealthCheck'])

export const insightSeverity = (kind: InsightKind): Insight['severity'] => (infoKinds.has(kind) ? 'info' : 'warning')
