'use client'

import type { ReactNode } from 'react'
import { formatCount } from '@/app/_client/format'
import { goTo } from '@/app/_client/navigation'
import { useClusters } from '@/app/_client/queries'
import { writeParams } from '@/app/_client/useUrlState'
import { Button, IconButton } from '@/app/_ui/Button'
import { ToggleChip } from '@/app/_ui/Chip'
import { Icon } from '@/app/_ui/Icon'
import { Menu, MenuItem } from '@/app/_ui/Menu'
import { screenHref } from '@/lib/contract/plain'
import { PointInTimeControl } from '../keys/PointInTimeControl'
import { PrefixField } from '../keys/PrefixField'
import type { SelectedPoint } from '../keys/useSelectedPoint'

interface CompareControlsProps {
  readonly cluster: string
  /** The cluster that `to` refers to. */
  readonly other: string
  readonly onOther: (cluster: string) => void
  readonly from: SelectedPoint
  readonly to: SelectedPoint
  readonly prefix: string
  readonly onPrefix: (prefix: string, entry?: 'push' | 'replace') => void
  readonly noise: boolean
  readonly onNoise: (on: boolean) => void
  /** The number of differences that are hidden as noise. */
  readonly hidden: number
  /** True if a namespace filter is set. The prefix field is then hidden while it is empty. */
  readonly hasNamespace: boolean
  readonly children: ReactNode
}

/** Controls for the two points in time and for the filters. Each side can step through the changes under the prefix. */
export function CompareControls(props: CompareControlsProps) {
  const { cluster, other, from, to, prefix } = props
  const clusters = useClusters().data ?? []
  return (
    <div className="compare-ends">
      <Side label="From">
        <PointInTimeControl cluster={cluster} shown={from} prefix={prefix} showBackToNow={false} />
      </Side>
      <IconButton
        icon="arrow"
        label="Swap the two sides"
        onClick={() => {
          const swapped = { from: to.at, to: from.at }
          if (other === cluster) return writeParams(swapped, 'push')
          const search = window.location.search
          goTo(screenHref(other, 'compare', { ...swapped, with: cluster }, search))
        }}
      />
      <Side label="To">
        {clusters.length > 1 && (
          <Menu
            label="Cluster to compare with"
            align="start"
            trigger={
              <Button title="Compare with another cluster">
                {other === cluster ? 'This cluster' : other}
                <Icon name="down" size={14} />
              </Button>
            }
          >
            {clusters.map(({ name }) => (
              <MenuItem key={name} onSelect={() => props.onOther(name)}>
                {name === cluster ? 'This cluster' : name}
              </MenuItem>
            ))}
          </Menu>
        )}
        <PointInTimeControl cluster={other} shown={to} prefix={prefix} />
      </Side>
      <span className="compare-what">
        <ToggleChip on={props.noise} onChange={props.onNoise}>
          Show noise{props.hidden === 0 ? '' : `, ${formatCount(props.hidden)}`}
        </ToggleChip>
        {(prefix !== '' || !props.hasNamespace) && <PrefixField prefix={prefix} onPrefix={props.onPrefix} />}
        {props.children}
      </span>
    </div>
  )
}

function Side({ label, children }: { label: string; children: ReactNode }) {
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset is for form controls
    <div className="compare-end" role="group" aria-label={label}>
      <b>{label}</b>
      {children}
    </div>
  )
}
