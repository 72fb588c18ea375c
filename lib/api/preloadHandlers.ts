import { handlers } from './handlers'

/** The frame of every screen and the overview request these at once. */
const ofFirstPage = [
  'alerts',
  'workloads',
  'triage',
  'overview',
  'workloadSummary',
  'leaderChanges',
  'applications',
  'series',
  'operations',
  'allChanges',
] as const

/** Loads the handlers of the first page, which would otherwise wait for each other's code. */
export async function preloadHandlers(): Promise<void> {
  await Promise.all(ofFirstPage.map((name) => handlers[name]()))
}
