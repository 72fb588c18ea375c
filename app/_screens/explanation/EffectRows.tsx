'use client'

import { useSharedSearch } from '@/app/_client/useUrlState'
import { screenHref } from '@/lib/contract/plain'
import { objectName } from '@/lib/format/explanation'
import { useChangeEffects } from './useExplanation'
import './explanation.css'

interface EffectRowsProps {
  readonly cluster: string
  readonly change: { readonly revision: string; readonly epoch: number }
  readonly label: string
  /** An object key to leave out of the list. An object's own page passes its key. */
  readonly except?: string
}

/** Lists the objects that a change broke, as `<dt>` and `<dd>` elements. Renders nothing if there are none. */
export function EffectRows({ cluster, change, label, except }: EffectRowsProps) {
  const shared = useSharedSearch()
  const { data } = useChangeEffects(cluster, change)
  const items = data?.items.filter(({ key }) => key !== except) ?? []
  if (items.length === 0) return null
  return (
    <>
      <dt>{label}</dt>
      <dd>
        <ul className="effect-list">
          {items.map((item) => (
            <li key={item.key}>
              <a
                className="link"
                href={screenHref(cluster, 'history/object', { key: item.key, explain: item.revision }, shared)}
              >
                {objectName(item)}
              </a>{' '}
              <span className="mid">{item.summary.replace(`${item.kind} ${item.name} `, '').split(':')[0]}</span>
            </li>
          ))}
          {data?.truncated && <li className="dim">Other objects may be affected too.</li>}
        </ul>
      </dd>
    </>
  )
}
