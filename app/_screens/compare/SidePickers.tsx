'use client'

import { Popover } from 'radix-ui'
import { type ReactNode, useState } from 'react'
import { goTo } from '@/app/_client/navigation'
import { useClusters } from '@/app/_client/queries'
import { useHasKubernetes } from '@/app/_client/useContents'
import { useUrlParam, writeParams } from '@/app/_client/useUrlState'
import { Button, IconButton } from '@/app/_ui/Button'
import { Icon } from '@/app/_ui/Icon'
import { Select } from '@/app/_ui/Select'
import { screenHref } from '@/lib/contract/plain'
import { PointInTimeControl } from '../keys/PointInTimeControl'
import { PrefixField } from '../keys/PrefixField'
import type { SelectedPoint } from '../keys/useSelectedPoint'
import { Namespaces } from './Namespaces'
import type { SecondEnvironment } from './useComparison'

interface SidePickersProps {
  readonly cluster: string
  readonly namespace: string | null
  readonly prefix: string
  readonly second: SecondEnvironment
  readonly from: SelectedPoint
  readonly to: SelectedPoint
}

/** Chooses the cluster, the namespace or prefix, and the time of each side. The second side follows the first until it is set. */
export function SidePickers({ cluster, namespace, prefix, second, from, to }: SidePickersProps) {
  const other = second.with ?? cluster
  const hasKubernetes = useHasKubernetes(cluster)
  const [typedPrefix] = useUrlParam('withPrefix')
  const [chosenNamespace] = useUrlParam('withNamespace')

  /** A point in the history of one environment says nothing of another, and one environment at one time has no differences. */
  const choose = (name: keyof SecondEnvironment, value: string | null, entry: 'push' | 'replace' = 'push') => {
    const isBetween = Object.values({ ...second, [name]: value }).some((given) => given != null)
    const time = isBetween ? 'now' : null
    writeParams({ key: null, [name]: value, from: time, to: time }, entry)
  }
  const open = (first: string, params: Record<string, string | null | undefined>) =>
    goTo(screenHref(first, 'compare', { namespace, prefix: prefix || null, ...params }, window.location.search))
  const swap = () => {
    const swapped = {
      from: to.at,
      to: from.at,
      ...(second.withNamespace !== undefined && {
        namespace: second.withNamespace,
        withNamespace: namespace,
        prefix: prefix.replace(`/${namespace}/`, () => `/${second.withNamespace}/`),
      }),
      ...(second.withPrefix !== undefined && { prefix: second.withPrefix, withPrefix: prefix }),
    }
    if (other === cluster) writeParams(swapped, 'push')
    else open(other, { ...swapped, with: cluster })
  }
  return (
    <div className="compare-sides">
      <Side label="From">
        <ClusterPicker
          label="First cluster"
          cluster={cluster}
          onChoose={(name) => open(name, name === other ? {} : { ...second, with: other, from: 'now', to: 'now' })}
        />
        {hasKubernetes && (
          <NamespacePicker
            cluster={cluster}
            namespace={namespace}
            reset={namespace === null ? null : 'All namespaces'}
            onChoose={(name) =>
              writeParams({ key: null, namespace: name, ...(name === null && { withNamespace: null }) }, 'push')
            }
          />
        )}
        {(namespace === null || prefix !== '') && (
          <PrefixField
            prefix={prefix}
            onPrefix={(next, entry) => writeParams({ prefix: next || null }, entry ?? 'push')}
          />
        )}
        <PointInTimeControl cluster={cluster} shown={from} prefix={prefix} showBackToNow={false} />
      </Side>
      <IconButton icon="arrow" label="Swap the two sides" onClick={swap} />
      <Side label="To">
        <ClusterPicker
          label="Second cluster"
          cluster={other}
          onChoose={(name) => choose('with', name === cluster ? null : name)}
        />
        {hasKubernetes && (
          <NamespacePicker
            cluster={other}
            namespace={chosenNamespace ?? namespace}
            reset={chosenNamespace === null ? null : 'The same namespace'}
            onChoose={(name) => choose('withNamespace', name === namespace ? null : name)}
          />
        )}
        {namespace === null && (
          <PrefixField
            label="Other prefix"
            prefix={typedPrefix ?? ''}
            onPrefix={(next, entry) => choose('withPrefix', next || null, entry)}
          />
        )}
        <PointInTimeControl cluster={other} shown={to} prefix={second.withPrefix ?? prefix} />
      </Side>
    </div>
  )
}

function Side({ label, children }: { label: string; children: ReactNode }) {
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset is for form controls
    <div className="panel compare-side" role="group" aria-label={label}>
      <b>{label}</b>
      {children}
    </div>
  )
}

function ClusterPicker(props: { label: string; cluster: string; onChoose: (cluster: string) => void }) {
  const options = (useClusters().data ?? []).map(({ name }) => ({ value: name, label: name }))
  if (options.length < 2) return null
  return <Select label={props.label} value={props.cluster} options={options} onChange={props.onChoose} />
}

interface NamespacePickerProps {
  readonly cluster: string
  readonly namespace: string | null
  /** The label of the entry that clears the choice, if there is one to clear. */
  readonly reset: string | null
  readonly onChoose: (namespace: string | null) => void
}

function NamespacePicker({ cluster, namespace, reset, onChoose }: NamespacePickerProps) {
  const [isOpen, setOpen] = useState(false)
  const choose = (name: string | null) => {
    setOpen(false)
    onChoose(name)
  }
  return (
    <Popover.Root open={isOpen} onOpenChange={setOpen}>
      <Popover.Trigger asChild>
        <Button title="Namespace">
          {namespace ?? 'All namespaces'}
          <Icon name="down" size={14} />
        </Button>
      </Popover.Trigger>
      <Popover.Portal>
        <Popover.Content
          className="menu filter-menu namespace-menu"
          align="start"
          sideOffset={4}
          collisionPadding={8}
          aria-label="Namespace"
        >
          <Namespaces cluster={cluster} onChoose={choose} />
          {reset !== null && (
            <button type="button" className="menu-item" onClick={() => choose(null)}>
              {reset}
            </button>
          )}
        </Popover.Content>
      </Popover.Portal>
    </Popover.Root>
  )
}
