'use client'

import { useQuery } from '@tanstack/react-query'
import { ApiProblem } from '@/app/_client/apiProblem'
import { branchOf, keyText, showKey } from '@/app/_client/keyName'
import { valueQuery } from '@/app/_client/queries'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { CopyButton } from '@/app/_ui/CopyButton'
import { SidePanel } from '@/app/_ui/SidePanel'
import { queryState } from '@/app/_ui/States'
import { WorkloadLink } from '@/app/_ui/WorkloadLink'
import type { KeyName } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { ExportLinks } from '../compare/ExportLinks'
import { AlertOnFilters } from '../history/filters/AlertOnFilters'
import { ValueView } from '../value/ValueView'
import { AbsentKey } from './AbsentKey'
import { ChangesLink } from './BranchActions'
import type { SelectedPoint } from './useSelectedPoint'
import { ValueMetadata } from './ValueMetadata'

interface ValuePanelProps {
  readonly cluster: string
  readonly name: KeyName
  readonly shown: SelectedPoint
  readonly onClose: () => void
}

export function ValuePanel({ cluster, name, shown, onClose }: ValuePanelProps) {
  const full = showKey(name)
  const branch = branchOf(name.key ?? '')
  const showsFullKey = branch === '' || name.key === branch
  const short = showsFullKey ? full : showKey({ key: (name.key ?? '').slice(branch.length) })
  return (
    <SidePanel
      title={<code>{short.text}</code>}
      label={`Key ${full.text}`}
      onClose={onClose}
      takesFocus={false}
      foot={<PanelLinks cluster={cluster} name={name} branch={branch} at={shown.at} />}
    >
      <div className="value-key">
        <code>{full.text}</code>
        <CopyButton label="Copy key" text={() => keyText(name)} />
      </div>
      {full.escaped && (
        <p className="dim value-note">
          {name.keyBase64 === undefined
            ? 'Invisible characters are shown as escapes, and copied as they are.'
            : 'Not UTF-8: its bytes are shown as escapes, and copied as base64.'}
        </p>
      )}
      <Content key={`${name.key} ${name.keyBase64}`} cluster={cluster} name={name} shown={shown} />
    </SidePanel>
  )
}

/** The caller remounts this component for each key, so that the previous key's value is never shown. */
function Content({ cluster, name, shown }: Omit<ValuePanelProps, 'onClose'>) {
  const value = useQuery(valueQuery(cluster, name, { at: shown.at }))
  const { error, data } = value
  if (error instanceof ApiProblem && error.code === 'NOT_FOUND') {
    return <AbsentKey cluster={cluster} name={name} shown={shown} message={error.detail} />
  }
  const state = queryState(value, { failed: 'The value could not be loaded' })
  if (state !== null || data === undefined) return state
  return (
    <>
      <ValueMetadata cluster={cluster} name={name} value={data} />
      <ValueView cluster={cluster} name={name} at={shown.at} param="view" value={data} />
    </>
  )
}

function PanelLinks({ cluster, name, branch, at }: { cluster: string; name: KeyName; branch: string; at: string }) {
  const shared = useSharedSearch()
  return (
    <>
      <a className="btn" data-tone="ink" href={objectHref(cluster, name, {}, shared)}>
        Versions
      </a>
      <WorkloadLink cluster={cluster} objectKey={name.key} />
      {branch !== '' && (
        <ChangesLink cluster={cluster} prefix={branch} className="btn">
          Changes under this prefix
        </ChangesLink>
      )}
      <AlertOnFilters cluster={cluster} where={name.key === undefined ? null : { key: name.key }} />
      <ExportLinks cluster={cluster} what={name} at={at} />
    </>
  )
}
