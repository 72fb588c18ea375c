'use client'

import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { valueQuery } from '@/app/_client/queries'
import { useUrlParam } from '@/app/_client/useUrlState'
import { ToggleChip } from '@/app/_ui/Chip'
import { CopyButton } from '@/app/_ui/CopyButton'
import { SecretEntries } from '@/app/_ui/SecretEntries'
import { Segmented } from '@/app/_ui/Segmented'
import { EmptyState, queryState } from '@/app/_ui/States'
import type { KeyName, ResponseOf } from '@/lib/contract'
import { CodeView } from './CodeView'
import { HexView } from './HexView'
import {
  countManagers,
  decodedText,
  needsRaw,
  rawBytes,
  rawCopy,
  rawLines,
  redactedNote,
  shownLines,
  tabOf,
  tabsOf,
  truncatedNote,
  type ValueTab,
} from './prepareValue'
import { SealedFields } from './SealedFields'
import './value.css'

interface ValueViewProps {
  readonly cluster: string
  readonly name: KeyName
  readonly at: string
  readonly epoch?: number | undefined
  /** The URL parameter that stores the selected tab. */
  readonly param: string
  readonly value: ResponseOf<'value'>
}

const encodingLabels = {
  kubernetes: 'YAML',
  json: 'JSON',
  text: 'Text',
  encrypted: 'Encrypted',
  binary: 'Binary',
} as const
const tabLabels = { json: 'JSON', raw: 'Raw', hex: 'Hex' } as const
const isDecodedTab = (tab: ValueTab) => tab === 'decoded' || tab === 'json'

/** Shows a value in decoded, raw and hex tabs, or only its fingerprint if it is redacted. */
export function ValueView(props: ValueViewProps) {
  const { value } = props
  if (value.redacted !== null) {
    return (
      <div className="value-body">
        <p className="value-redacted" title={value.redacted.fingerprint}>
          {redactedNote(value.redacted)}
        </p>
        {value.note !== null && <p className="mid value-note">{value.note}</p>}
        {value.redacted.entries !== null && <SecretEntries entries={value.redacted.entries} />}
      </div>
    )
  }
  if (value.valueBytes === 0) {
    return <EmptyState title="The value is empty" />
  }
  return <Tabs {...props} />
}

function Tabs({ cluster, name, at, epoch, param, value }: ValueViewProps) {
  const [tabParam, setTabParam] = useUrlParam(param)
  const [managed, setManaged] = useUrlParam('managed')
  const managers = countManagers(value)
  const tab = tabOf(value.encoding, tabParam)
  const tabs = tabsOf(value.encoding)
  const fetchesRaw = needsRaw(value, tab)
  const raw = useQuery({ ...valueQuery(cluster, name, { at, epoch, raw: true }), enabled: fetchesRaw })
  const shown = fetchesRaw ? raw.data : value
  const choose = (next: ValueTab) => setTabParam(next === tabs[0] ? null : next, 'replace')
  return (
    <div className="value-body">
      <div className="value-tools">
        <Segmented
          label="View"
          value={tab}
          options={tabs.map((one) => ({
            value: one,
            label: one === 'decoded' ? encodingLabels[value.encoding] : tabLabels[one],
          }))}
          onChange={choose}
        />
        {isDecodedTab(tab) && managers > 0 ? (
          <ToggleChip on={managed !== null} onChange={(on) => setManaged(on ? '1' : null, 'replace')}>
            managedFields, {managers}
          </ToggleChip>
        ) : (
          tabs[0] !== 'decoded' && <span className="dim">{encodingLabels[value.encoding]}</span>
        )}
        {shown !== undefined && <CopyValue value={shown} tab={tab} managers={managed !== null} />}
      </div>
      {value.note !== null && <p className="mid value-note">{value.note}</p>}
      {value.sealedFields !== undefined && (
        <SealedFields
          cluster={cluster}
          name={name}
          revision={value.modRevision}
          epoch={epoch}
          fields={value.sealedFields}
        />
      )}
      {shown?.truncated === true && <p className="mid value-note">{truncatedNote(shown)}</p>}
      {fetchesRaw && shown === undefined ? (
        queryState(raw, { failed: 'The stored bytes could not be loaded' })
      ) : shown === undefined ? null : tab === 'hex' ? (
        <Hex value={shown} />
      ) : (
        <Code value={shown} tab={tab} managers={managed !== null} />
      )}
    </div>
  )
}

interface ShownProps {
  readonly value: ResponseOf<'value'>
  readonly tab: ValueTab
  readonly managers: boolean
}

function CopyValue({ value, tab, managers }: ShownProps) {
  if (!isDecodedTab(tab)) {
    const { label, text } = rawCopy(value)
    return <CopyButton label={label} text={() => text} />
  }
  return (
    <CopyButton
      label={`Copy ${tab === 'json' ? 'JSON' : encodingLabels[value.encoding]}`}
      text={() => decodedText(value, tab, managers)}
    />
  )
}

function Code({ value, tab, managers }: ShownProps) {
  const lines = useMemo(
    () => (isDecodedTab(tab) ? shownLines(value, tab, managers) : rawLines(value)),
    [value, tab, managers],
  )
  return <CodeView lines={lines} label={isDecodedTab(tab) ? 'Decoded value' : 'Raw value'} />
}

function Hex({ value }: { value: ResponseOf<'value'> }) {
  const bytes = useMemo(() => rawBytes(value), [value])
  return <HexView bytes={bytes} />
}
