'use client'

import { useCluster } from '@/app/_client/queries'
import { useUrlParam, writeParams } from '@/app/_client/useUrlState'
import { RecordingNotes } from '@/app/_screens/RecordingNotes'
import { UnknownCluster } from '@/app/_screens/UnknownCluster'
import { WithSide } from '@/app/_ui/SidePanel'
import { parseSort } from '@/app/_ui/table'
import type { KeyName } from '@/lib/contract'
import { KeysHeadline } from './KeysHeadline'
import { KeyTreePanel } from './KeyTreePanel'
import { byName, sortable } from './prepareTree'
import { useSelectedPoint } from './useSelectedPoint'
import { useTree } from './useTree'
import { ValuePanel } from './ValuePanel'
import './keys.css'

/** Shows the keyspace at a point in time, with the size of each branch and the value of the selected key. */
export function KeysScreen({ cluster }: { cluster: string }) {
  const clusterQuery = useCluster(cluster)
  const shown = useSelectedPoint(cluster)
  const [prefix, setPrefix] = useUrlParam('prefix')
  const [sortText] = useUrlParam('sort')
  const selected = useSelectedKey()
  const sort = parseSort(sortText, sortable) ?? byName
  const tree = useTree({ cluster, at: shown.at, prefix: prefix ?? '', sort, selectedKey: selected?.key ?? null })
  if (clusterQuery.unknown) return <UnknownCluster name={cluster} />
  return (
    <div className="stack">
      <KeysHeadline cluster={cluster} shown={shown} root={tree.root} prefix={prefix ?? ''} />
      <RecordingNotes cluster={clusterQuery.data} />
      <div className="keys-layout">
        <WithSide
          side={
            selected === null ? null : (
              <ValuePanel cluster={cluster} name={selected} shown={shown} onClose={() => select(null)} />
            )
          }
        >
          <KeyTreePanel
            cluster={cluster}
            shown={shown}
            tree={tree}
            sort={sort}
            prefix={prefix ?? ''}
            onPrefix={(next, entry) => setPrefix(next === '' ? null : next, entry)}
            selected={selected}
            onSelect={select}
          />
        </WithSide>
      </div>
    </div>
  )
}

function useSelectedKey(): KeyName | null {
  const [key] = useUrlParam('key')
  const [keyBase64] = useUrlParam('keyBase64')
  if (key !== null) return { key }
  return keyBase64 === null ? null : { keyBase64 }
}

const select = (name: KeyName | null) =>
  writeParams({ key: name?.key ?? null, keyBase64: name?.keyBase64 ?? null }, 'push')
