'use client'

import { useDiff } from '@/app/_client/queries'
import { Revision } from '@/app/_ui/Figures'
import { SidePanel } from '@/app/_ui/SidePanel'
import { queryState } from '@/app/_ui/States'
import type { CompareItem } from '@/lib/contract'
import { keyParams, objectHref } from '@/lib/contract/plain'
import { ChangeSummary, ObjectName } from '../history/change/ChangeParts'
import { FieldList } from '../history/change/FieldList'
import { ifPlaceholderDiffers, useRevealedDiff } from '../history/change/useRevealedDiff'
import { objectTitle } from '../history/objectNames'

interface EnvironmentDiffPanelProps {
  readonly clusters: readonly [string, string]
  readonly names: readonly string[]
  readonly item: CompareItem
  readonly between: { readonly from: string; readonly to: string; readonly epoch: number }
  readonly onClose: () => void
}

/** Compares one key between two environments field by field, and links to the key in each of them. */
export function EnvironmentDiffPanel({ clusters, names, item, between, onClose }: EnvironmentDiffPanelProps) {
  const [cluster, other] = clusters
  const [here = item, there = item] = item.keys ?? []
  const second = { with: other, withKey: there.key, withKeyBase64: there.keyBase64 }
  const params = { ...keyParams(here), ...second, ...between }
  const diff = useDiff(cluster, params)
  const { revealed, control } = useRevealedDiff({ cluster, ...params }, ifPlaceholderDiffers(diff.data))
  const result = revealed ?? (diff.isPlaceholderData ? undefined : diff.data)
  const sides = [
    { name: names[0], cluster, key: here, revision: item.op === 'create' ? null : item.fromRevision },
    { name: names[1], cluster: other, key: there, revision: item.op === 'delete' ? null : item.toRevision },
  ]
  return (
    <SidePanel label={`Difference: ${objectTitle(item)}`} title={<ObjectName change={item} />} onClose={onClose}>
      <p className="change-what">
        <ChangeSummary change={item} />
      </p>
      <dl className="kv">
        {sides.map(({ name, cluster, key, revision }) => (
          <div key={name} className="contents">
            <dt>{name}</dt>
            <dd>
              {revision === null ? (
                <span className="dim">{item.op === 'unknown' ? 'unknown' : 'not present'}</span>
              ) : (
                <a className="link" href={objectHref(cluster, key, { to: revision })}>
                  <Revision value={revision} />
                </a>
              )}
            </dd>
          </div>
        ))}
      </dl>
      {result === undefined ? (
        queryState(diff, { failed: 'The comparison failed' })
      ) : (
        <FieldList
          diff={result}
          moreHref={item.op === 'create' ? objectHref(other, there, {}) : objectHref(cluster, here, {})}
        />
      )}
      {control}
    </SidePanel>
  )
}
