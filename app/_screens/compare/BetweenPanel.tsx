'use client'

import { useDiff } from '@/app/_client/queries'
import { Revision } from '@/app/_ui/Figures'
import { SidePanel } from '@/app/_ui/SidePanel'
import { queryState } from '@/app/_ui/States'
import type { CompareItem } from '@/lib/contract'
import { keyParams, objectHref } from '@/lib/contract/plain'
import { ChangeSummary, ObjectName } from '../history/ChangeParts'
import { FieldList } from '../history/FieldList'
import { objectTitle } from '../history/objectWords'

interface BetweenPanelProps {
  readonly cluster: string
  readonly other: string
  readonly item: CompareItem
  readonly between: { readonly from: string; readonly to: string; readonly epoch: number }
  readonly onClose: () => void
}

/** Compares one key between two clusters field by field, and links to the key in each cluster. */
export function BetweenPanel({ cluster, other, item, between, onClose }: BetweenPanelProps) {
  const diff = useDiff(cluster, { ...keyParams(item), with: other, ...between })
  const answer = diff.isPlaceholderData ? undefined : diff.data
  const ends = [
    { name: cluster, revision: item.fromRevision },
    { name: other, revision: item.toRevision },
  ]
  return (
    <SidePanel label={`Difference: ${objectTitle(item)}`} title={<ObjectName change={item} />} onClose={onClose}>
      <p className="change-what">
        <ChangeSummary change={item} />
      </p>
      <dl className="kv">
        {ends.map(({ name, revision }) => (
          <div key={name} className="contents">
            <dt>{name}</dt>
            <dd>
              {revision === null || (item.op === 'delete' && name === other) ? (
                <span className="dim">not present</span>
              ) : (
                <a className="link" href={objectHref(name, item, { to: revision })}>
                  <Revision value={revision} />
                </a>
              )}
            </dd>
          </div>
        ))}
      </dl>
      {answer === undefined ? (
        queryState(diff, { failed: 'The clusters could not be compared' })
      ) : (
        <FieldList answer={answer} moreHref={objectHref(cluster, item, {})} />
      )}
    </SidePanel>
  )
}
