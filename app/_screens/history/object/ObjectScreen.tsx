'use client'

import { useState } from 'react'
import { ApiProblem } from '@/app/_client/apiProblem'
import { formatKeyVersion, formatTimestamp } from '@/app/_client/format'
import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { serverNowMs } from '@/app/_client/serverClock'
import { useSharedSearch, useUrlParam } from '@/app/_client/useUrlState'
import { ExportLinks } from '@/app/_screens/compare/ExportLinks'
import { RollBack } from '@/app/_screens/compare/RollBack'
import { RollBackChange } from '@/app/_screens/compare/RollBackChange'
import { Bytes, Time } from '@/app/_ui/Figures'
import { Icon } from '@/app/_ui/Icon'
import { NotFound } from '@/app/_ui/NotFound'
import { EmptyState, FailedState, LoadingState } from '@/app/_ui/States'
import { WorkloadLink } from '@/app/_ui/WorkloadLink'
import type { Change } from '@/lib/contract'
import { type KeyName, screenHref } from '@/lib/contract/plain'
import { isKubernetesObject } from '@/lib/core/cluster/resourceLabel'
import { printKeyName } from '@/lib/core/text/printedKey'
import { hasVersion } from '@/lib/format/changeLabels'
import { onlyChangeBetween } from '@/lib/format/undoable'
import { AsOfPanel } from '../../AsOfPanel'
import { CausePanel } from '../../explanation/CausePanel'
import { WhatChangedPanel } from '../../explanation/WhatChangedPanel'
import { AlertOnFilters } from '../filters/AlertOnFilters'
import type { ChangeLogState } from '../log/useLog'
import { objectNameParts } from '../objectNames'
import { ConfigAtStart } from './ConfigAtStart'
import { DiffPanel } from './DiffPanel'
import { NearbyChangesPanel } from './NearbyChangesPanel'
import { pointOfVersion } from './pointOfVersion'
import { TrackPanel } from './TrackPanel'
import { useVersionSelection } from './useVersionSelection'
import { useAutoLoadOlder, useRemoved, useVersions } from './useVersions'
import { VersionsPanel } from './VersionsPanel'
import '../history.css'
import './object.css'
import { AuthorText } from '../change/AuthorText'

/** Shows all versions of one key on a timeline, and compares any two of them. */
export function ObjectScreen({ cluster }: { cluster: string }) {
  const [key] = useUrlParam('key')
  const [keyBase64] = useUrlParam('keyBase64')
  const named = { key: key ?? undefined, keyBase64: keyBase64 ?? undefined }
  const text = printKeyName(named)
  if (text === '') {
    return (
      <div className="panel">
        <EmptyState title="The URL names no key">Open a change in History to see the versions of its key.</EmptyState>
      </div>
    )
  }
  return <KeyHistory key={text} cluster={cluster} named={named} />
}

function KeyHistory({ cluster, named }: { cluster: string; named: KeyName }) {
  const log = useVersions(cluster, named)
  // A link to a past problem sets `explain` to the revision that should be explained.
  const [explained] = useUrlParam('explain')
  // A link to a version is about its edit. Selecting another version later must not move the panels.
  const [linked] = useUrlParam('to')
  const [startsWithDiff] = useState(linked !== null && explained === null)
  const removed = useRemoved(cluster, named)
  const newestEpoch = useCluster(cluster).data?.epoch ?? 1
  const versions = log.query.data?.items ?? noVersions
  const selection = useVersionSelection(versions, newestEpoch)
  const seeking = useAutoLoadOlder(log, selection.compared.missing)
  const newest = versions[0]
  const title = newest ?? { ...named, resource: null, namespace: null, name: null }
  const more = log.query.data !== undefined && log.query.data.nextCursor !== null
  if (newest === undefined) {
    return (
      <div className="stack history">
        <Breadcrumb cluster={cluster} named={title} />
        <div className="panel">{renderLogState(log)}</div>
      </div>
    )
  }
  const cause = isKubernetesObject(newest) && newest.key !== undefined && (
    <CausePanel
      cluster={cluster}
      objectKey={newest.key}
      point={explained === null ? undefined : { at: explained, epoch: newest.epoch }}
    />
  )
  return (
    <div className="stack history">
      <Breadcrumb cluster={cluster} named={title}>
        <CurrentState cluster={cluster} newest={newest} />
        <RollBackVersion cluster={cluster} named={named} versions={versions} compared={selection.compared} />
      </Breadcrumb>
      {!startsWithDiff && cause}
      <div className="with-side" data-open="true" data-wide="true">
        <div className="stack">
          <DiffPanel cluster={cluster} named={named} versions={versions} selection={selection} seeking={seeking} />
          {startsWithDiff && cause}
          {/^(services|ingresses|namespaces)$/.test(newest.resource ?? '') && newest.key !== undefined && (
            <WhatChangedPanel cluster={cluster} objectKey={newest.key} />
          )}
        </div>
        <div className="stack">
          <div className="object-actions">
            <WorkloadLink cluster={cluster} objectKey={newest.key} />
            <AlertOnFilters cluster={cluster} where={newest.key === undefined ? null : { key: newest.key }} />
            <ExportVersion cluster={cluster} named={named} version={selection.compared.to} />
          </div>
          <TrackPanel cluster={cluster} named={named} versions={versions} more={more} selection={selection} />
          <VersionsPanel cluster={cluster} log={log} removed={removed} selection={selection} />
          <ConfigAtStart cluster={cluster} named={newest} />
          <NearbyChangesPanel cluster={cluster} version={selection.compared.to} />
          <VersionAsOf cluster={cluster} versions={versions} version={selection.compared.to} />
        </div>
      </div>
    </div>
  )
}

const noVersions: readonly Change[] = []

function renderLogState({ query }: ChangeLogState) {
  if (!query.isError) return <LoadingState />
  const { error } = query
  if (error instanceof ApiProblem && error.status === 404)
    return <NotFound title="Key not found">{error.detail}</NotFound>
  return <FailedState title="The versions could not be loaded" error={error} onRetry={() => void query.refetch()} />
}

type Titled = Pick<Change, 'key' | 'keyBase64' | 'resource' | 'namespace' | 'name'>

function Breadcrumb({ cluster, named, children }: { cluster: string; named: Titled; children?: React.ReactNode }) {
  const shared = useSharedSearch()
  const { kind, name, where } = objectNameParts(named)
  return (
    <div className="object-crumb">
      <a className="link" href={screenHref(cluster, 'history', {}, shared)}>
        All changes
      </a>
      <Icon name="right" size={12} />
      <h2 title={printKeyName(named)}>
        {kind !== null && <span className="mid">{kind} </span>}
        <span className={kind === null ? 'mono' : undefined}>{where === null ? name : `${where}/${name}`}</span>
      </h2>
      {children}
    </div>
  )
}

/** Export links for the version selected as To. A deletion has no value to export. */
function ExportVersion({ cluster, named, version }: { cluster: string; named: KeyName; version: Change | null }) {
  if (version === null || version.op === 'delete') return null
  const when = `at ${formatTimestamp(Date.parse(version.at), serverNowMs())}`
  return <ExportLinks cluster={cluster} what={named} at={version.revision} epoch={version.epoch} when={when} />
}

function VersionAsOf(props: { cluster: string; versions: readonly Change[]; version: Change | null }) {
  const { cluster, versions, version } = props
  if (version?.resource == null || version.name === null || !isKubernetesObject(version)) return null
  return (
    <AsOfPanel
      cluster={cluster}
      point={pointOfVersion(versions, version)}
      when={version.op === 'delete' ? 'before the deletion' : 'the selected version'}
      object={{ type: version.resource, name: version.name }}
      namespace={version.namespace}
    />
  )
}

interface RollBackVersionProps {
  readonly cluster: string
  readonly named: KeyName
  readonly versions: readonly Change[]
  readonly compared: { readonly from: Change | null; readonly to: Change | null }
}

/** Offers a rollback to the version selected as From. If the diff shows one change, that is the undo of this change. */
function RollBackVersion({ cluster, named, versions, compared: { from: version, to } }: RollBackVersionProps) {
  const only = version && onlyChangeBetween(versions, version, to)
  if (only?.key !== undefined) return <RollBackChange cluster={cluster} change={{ ...only, key: only.key }} isProven />
  if (version === null || version.op === 'delete' || (version.redacted && !version.sealed)) return null
  const when = formatTimestamp(Date.parse(version.at), serverNowMs())
  const fileName = `${(version.name ?? 'key').replace(/[^\w.-]+/g, '-')}-r${version.revision}`
  return (
    <RollBack
      cluster={cluster}
      named={named}
      fileName={fileName}
      at={version.revision}
      time={version.at}
      epoch={version.epoch}
      when={when}
    />
  )
}

/** Summarizes the newest version: its size or deletion, its time and its author. */
function CurrentState({ cluster, newest }: { cluster: string; newest: Change }) {
  const { nowMs } = useRange()
  if (newest.op === 'delete') {
    return (
      <p className="mid">
        Deleted <Time value={newest.at} nowMs={nowMs} />
        <AuthorText cluster={cluster} change={newest} />
      </p>
    )
  }
  return (
    <p className="mid">
      {hasVersion(newest) && `${formatKeyVersion(newest.version)}, `}
      <Bytes value={newest.valueBytes} />, last written <Time value={newest.at} nowMs={nowMs} />
      <AuthorText cluster={cluster} change={newest} />
    </p>
  )
}
