'use client'

import type { QueryParams } from '@/app/_client/api'
import { useDiff } from '@/app/_client/queries'
import { type KeyName, keyParams } from '@/lib/contract/plain'
import type { VersionPair } from './prepareVersions'

/** Fetches the diff of the selected versions. If there is no older version, compares the newer one with itself. */
export function useObjectDiff(cluster: string, named: KeyName, ends: VersionPair) {
  const { from, to, missing } = ends
  const params = { ...keyParams(named), ...diffParams(ends) }
  const query = useDiff(cluster, params, { enabled: to !== null && !missing })
  return { query, params, isOnlyVersion: from === null }
}

function diffParams({ from, to }: VersionPair): Pick<QueryParams<'diff'>, 'from' | 'to' | 'epoch'> {
  if (to === null) return { from: 'now' }
  const older = from ?? to
  // Revisions of different epochs are unrelated, so identify the versions by time.
  if (older.epoch !== to.epoch) return { from: older.at, to: to.at }
  return { from: older.revision, to: to.revision, epoch: to.epoch }
}
