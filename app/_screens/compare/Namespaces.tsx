'use client'

import { formatCount } from '@/app/_client/format'
import { useApi } from '@/app/_client/useApi'
import { FilterValues } from '@/app/_ui/FilterMenu'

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
