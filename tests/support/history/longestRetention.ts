import { maxRetentionMs } from '@/lib/contract'

/** Nothing expires by age, but the size limit may remove every class. */
export const longestRetention = {
  heartbeatsMs: maxRetentionMs,
  eventsMs: maxRetentionMs,
  statusMs: maxRetentionMs,
  configurationMs: maxRetentionMs,
}
