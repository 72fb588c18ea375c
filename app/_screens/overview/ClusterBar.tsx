'use client'

import { formatCount } from '@/app/_client/format'
import { useUrlList, useUrlParam } from '@/app/_client/useUrlState'
import { Chips, FilterChip, ToggleChip } from '@/app/_ui/Chip'
import { FilterMenu, FilterValues } from '@/app/_ui/FilterMenu'
import { Select } from '@/app/_ui/Select'
import type { Cluster } from '@/lib/contract'
import { labelsOf, selectedLabelValues, withLabelValues } from './clusterLabels'

/** Fewer clusters than this need no filter bar, unless they have labels. */
const MIN_CLUSTERS_FOR_FILTERS = 6
/** The option value for "Not grouped". It is a space, because it must be neither empty nor a valid label name. */
const NO_GROUP = ' '

interface ClusterBarProps {
  readonly clusters: readonly Cluster[]
  /** The number of clusters that match the label filters and need attention. */
  readonly attentionCount: number
}

export function ClusterBar({ clusters, attentionCount }: ClusterBarProps) {
  const [labelFilters, setLabelFilters] = useUrlList('label')
  const [group, setGroup] = useUrlParam('group')
  const [need, setNeed] = useUrlParam('need')
  const labels = labelsOf(clusters)
  if (labels.length === 0 && clusters.length < MIN_CLUSTERS_FOR_FILTERS && need === null) return null
  return (
    <Chips label="Clusters shown">
      {labels.map(({ name }) => {
        const chosen = selectedLabelValues(name, labelFilters)
        return chosen.length === 0 ? null : (
          <FilterChip
            key={name}
            name={name}
            value={chosen.join(' or ')}
            onRemove={() => setLabelFilters(withLabelValues(labelFilters, name, []))}
          />
        )
      })}
      {labels.length > 0 && (
        <FilterMenu
          dimensions={labels.map(({ name, values }) => ({
            id: name,
            label: name,
            body: () => (
              <FilterValues
                label={name}
                chosen={selectedLabelValues(name, labelFilters)}
                onChange={(chosen) => setLabelFilters(withLabelValues(labelFilters, name, chosen))}
                values={values.map(({ value, count }) => ({ value, note: formatCount(count) }))}
              />
            ),
          }))}
        />
      )}
      <ToggleChip on={need === '1'} onChange={(on) => setNeed(on ? '1' : null)}>
        Need attention, {formatCount(attentionCount)}
      </ToggleChip>
      {labels.length > 0 && (
        <span className="clusters-group-by">
          <Select
            label="Group clusters"
            value={group ?? NO_GROUP}
            options={[
              { value: NO_GROUP, label: 'Not grouped' },
              ...labels.map(({ name }) => ({ value: name, label: `By ${name}` })),
            ]}
            onChange={(value) => setGroup(value === NO_GROUP ? null : value)}
          />
        </span>
      )}
    </Chips>
  )
}
