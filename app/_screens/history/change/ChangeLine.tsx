'use client'

import type { Change } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { writerOf } from '@/lib/format/author'

const opLabels = { create: 'created', update: 'changed', delete: 'deleted' } as const

/** Renders "deployments web changed by alice with kubectl", with a link to that version. */
export function ChangeLine({ cluster, change }: { cluster: string; change: Change }) {
  const writer = writerOf(change)
  return (
    <span title={change.summary}>
      {change.resource}{' '}
      <a className="change-link" href={objectHref(cluster, change, { to: change.revision })}>
        {change.name ?? change.key ?? change.keyBase64}
      </a>{' '}
      {opLabels[change.op]}
      {writer !== null && ` by ${writer}`}
    </span>
  )
}
