'use client'

import type { Change } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { writerOf } from '@/lib/format/author'
import { objectNameParts } from '../objectNames'

const opLabels = { create: 'created', update: 'changed', delete: 'deleted' } as const

/** Renders "Deployment web changed by alice with kubectl", with a link to that version. */
export function ChangeLine({ cluster, change }: { cluster: string; change: Change }) {
  const writer = writerOf(change)
  const { kind, name } = objectNameParts(change)
  return (
    <span title={change.summary}>
      {kind}{' '}
      <a className="change-link" href={objectHref(cluster, change, { to: change.revision })}>
        {name}
      </a>{' '}
      {opLabels[change.op]}
      {writer !== null && ` by ${writer}`}
    </span>
  )
}
