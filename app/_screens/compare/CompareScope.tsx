'use client'

import { formatCount } from '@/app/_client/format'
import { useApi } from '@/app/_client/useApi'
import { Chips, FilterChip } from '@/app/_ui/Chip'
import { FilterMenu, FilterValues } from '@/app/_ui/FilterMenu'
import { SearchField } from '@/app/_ui/SearchField'

interface CompareScopeProps {
  readonly cluster: string
  readonly namespace: string | null
  readonly app: string | null
  readonly onNamespace: (namespace: string | null) => void
  readonly onApp: (app: string | null, entry?: 'push' | 'replace') => void
}

/** Filters the comparison by namespace and then by app, because users usually roll back one namespace or app. */
export function CompareScope({ cluster, namespace, app, onNamespace, onApp }: CompareScopeProps) {
  if (namespace === null) {
    const body = (done: () => void) => (
      <Namespaces
        cluster={cluster}
        onChoose={(chosen) => {
          onNamespace(chosen)
          done()
        }}
      />
    )
    return <FilterMenu dimensions={[{ id: 'namespace', label: 'namespace', body }]} />
  }
  return (
    <Chips>
      <FilterChip name="namespace" value={namespace} onRemove={() => onNamespace(null)} />
      <SearchField
        label="Filter by app"
        placeholder="App, release or label"
        value={app ?? ''}
        onChange={(text) => onApp(text === '' ? null : text, 'replace')}
      />
    </Chips>
  )
}

/** Lists the namespaces that were ever written to, including deleted ones. */
export function Namespaces({ cluster, onChoose }: { cluster: string; onChoose: (namespace: string) => void }) {
  const written = useApi('filterValues', { cluster, by: 'namespace' }, { isAuxiliary: true })
  const values = (written.data?.items ?? []).map(({ value, changes }) => ({
    value,
    note: `${formatCount(changes)} changes`,
  }))
  return (
    <FilterValues
      label="namespace"
      chosen={[]}
      onChange={([chosen]) => chosen !== undefined && onChoose(chosen)}
      values={values}
      loading={written.isPending}
    />
  )
}
