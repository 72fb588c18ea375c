import type { ChangeOperation, OperationHeading } from '../contract'

/** The words that the page of an operation, the CLI and the search share. */

export const incidentRoles: Readonly<Record<ChangeOperation['incidents'][number]['role'], string>> = {
  cause: 'Caused',
  suspect: 'Possibly caused',
  fix: 'Ended',
}

const nouns = { commit: 'commit', chart: 'chart version', artifact: 'artifact' } as const

export function syncedParts({ commit, kind }: Pick<NonNullable<OperationHeading['sync']>, 'commit' | 'kind'>) {
  const short =
    kind === undefined
      ? commit.replace(/^([0-9a-f]{7})[0-9a-f]{33,}$/, '$1')
      : commit.replace(/(sha256:[0-9a-f]{12})[0-9a-f]+$/, '$1')
  return { noun: nouns[kind ?? 'commit'], short }
}

/** Adds what tells one run or sync from the next, as in "Argo CD sync of shop, commit 8088f4c". */
export function operationTitle({ title, release, sync }: Pick<OperationHeading, 'title' | 'release' | 'sync'>): string {
  if (release !== undefined) return `${title}, revision ${release.version}`
  return sync === null ? title : `${title}, ${syncedParts(sync).noun} ${syncedParts(sync).short}`
}
