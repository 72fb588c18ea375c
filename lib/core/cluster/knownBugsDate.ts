/** When the list in `lib/doctor/knownBugs.ts` was last checked against etcd's changelogs. Shown with the list. */
export const knownBugsDate = '2026-08-20'
