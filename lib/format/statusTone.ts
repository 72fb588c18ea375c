/** Selects the icon and colour of a status label. */
export type StatusTone = 'ok' | 'progress' | 'info' | 'warn' | 'critical' | 'unknown'
