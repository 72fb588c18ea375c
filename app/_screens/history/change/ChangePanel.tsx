'use client'

import { useState } from 'react'
import { isNotCovered } from '@/app/_client/apiProblem'
import { formatKeyVersion } from '@/app/_client/format'
import { useDiff } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch, writeParams } from '@/app/_client/useUrlState'
import { Button } from '@/app/_ui/Button'
import { Bytes, Revision, Time } from '@/app/_ui/Figures'
import { SidePanel } from '@/app/_ui/SidePanel'
import { FailedState, LoadingState, UnknownState } from '@/app/_ui/States'
import { WorkloadLink } from '@/app/_ui/WorkloadLink'
import type { Change } from '@/lib/contract'
import { keyParams, objectHref } from '@/lib/contract/plain'
import { isKubernetesObject } from '@/lib/core/cluster/resourceLabel'
import { printKeyName } from '@/lib/core/text/printedKey'
import { foundLater, hasVersion, routineReasonOf, typeLabelOf } from '@/lib/format/changeLabels'
import { EffectRows } from '../../explanation/EffectRows'
import { type ChangeId, formatChangeId, matchesChangeId, parseChangeId } from '../changeId'
import { MarkButtonOf } from '../marks/MarkFromRow'
import { objectNameParts, objectTitle } from '../objectNames'
import { AuthorRows } from './AuthorRows'
import { ChangeSummary, ChangeTime, Manager, OpMark, unknownManagerReason } from './ChangeParts'
import { FieldList } from './FieldList'
import { GitopsRows } from './GitopsRows'
import { OperationRow } from './OperationRow'
import { UndoButton } from './UndoButton'
import { ifPlaceholderDiffers, useRevealedDiff } from './useRevealedDiff'
import './changePanel.css'

interface ChangePanelProps {
  readonly cluster: string
  /** The ID of the change. See changeId.ts for the format. */
  readonly at: string
  readonly newestEpoch: number
  /** Changes that are already loaded. Any other change is fetched. */
  readonly known: readonly Change[]
  readonly onClose: () => void
}

/** Shows the details of one change: the changed fields, the author and the previous version. */
export function ChangePanel({ cluster, at, newestEpoch, known, onClose }: ChangePanelProps) {
  const id = parseChangeId(at)
  const loaded = id === null ? undefined : known.find((change) => matchesChangeId(change, id, newestEpoch))
  const fetched = useApi(
    'changes',
    { cluster, ...revisionParams(id, newestEpoch) },
    { enabled: id !== null && loaded === undefined },
  )
  // A change can leave the list at any refresh. If it vanished until it is fetched, its open dialog would close.
  const [listed, setListed] = useState(loaded)
  if (loaded !== undefined && loaded !== listed) setListed(loaded)
  const others = fetched.data?.items ?? (listed === undefined ? [] : [listed])
  const change = loaded ?? (id === null ? undefined : others.find((one) => matchesChangeId(one, id, newestEpoch)))
  if (change !== undefined)
    return <ChangeDetails cluster={cluster} change={change} newestEpoch={newestEpoch} onClose={onClose} />
  return (
    <SidePanel label="Selected change" title={`Revision ${id?.revision ?? at}`} onClose={onClose}>
      {id === null || fetched.data !== undefined ? (
        <UnknownState title={`No change at ${id === null ? at : `revision ${id.revision}`}`}>
          It is not in this cluster’s history.
        </UnknownState>
      ) : fetched.isError ? (
        <FailedState
          title="The change could not be loaded"
          error={fetched.error}
          onRetry={() => void fetched.refetch()}
        />
      ) : (
        <LoadingState />
      )}
    </SidePanel>
  )
}

/** Requests all changes of the revision, because one transaction can write many keys. */
function revisionParams(id: ChangeId | null, newestEpoch: number) {
  const revision = id?.revision ?? '0'
  return { fromRevision: revision, toRevision: revision, epoch: id?.epoch ?? newestEpoch, limit: 1000 }
}

interface ChangeDetailsProps {
  readonly cluster: string
  readonly change: Change
  readonly newestEpoch: number
  readonly onClose: () => void
}

function ChangeDetails({ cluster, change, newestEpoch, onClose }: ChangeDetailsProps) {
  const { nowMs } = useRange()
  const shared = useSharedSearch()
  const before = String(BigInt(change.revision) - 1n)
  const params = { ...keyParams(change), from: before, to: change.revision, epoch: change.epoch }
  const diff = useDiff(cluster, params)
  const result = diff.isPlaceholderData ? undefined : diff.data
  const { revealed, control } = useRevealedDiff({ cluster, ...params }, ifPlaceholderDiffers(result))
  const { kind, name, where } = objectNameParts(change)
  const from = result?.from.revision ?? null
  const openDiff = objectHref(
    cluster,
    change,
    {
      from: from === null ? undefined : formatChangeId({ ...change, revision: from, ordinal: 0 }, newestEpoch),
      to: formatChangeId({ ...change, ordinal: 0 }, newestEpoch),
    },
    shared,
  )
  // The whole value of a creation or deletion comes last, or it would push the author out of sight.
  const content =
    result !== undefined ? (
      <>
        <FieldList diff={revealed ?? result} moreHref={openDiff} />
        {control}
      </>
    ) : diff.isError ? (
      renderDiffError(diff.error, () => void diff.refetch())
    ) : (
      <LoadingState />
    )
  return (
    <SidePanel
      label={`Selected change: ${objectTitle(change)}`}
      title={
        <span className="change-title" title={printKeyName(change)}>
          {kind !== null && <span className="dim">{kind} </span>}
          <span className={kind === null ? 'mono' : undefined}>{where === null ? name : `${where}/${name}`}</span>
        </span>
      }
      onClose={onClose}
      foot={
        <>
          <a className="btn" data-tone="ink" href={openDiff}>
            Open diff
          </a>
          <UndoButton key={formatChangeId(change, newestEpoch)} cluster={cluster} change={change} />
          <Button
            icon="filter"
            onClick={() => writeParams({ key: null, keyBase64: null, ...keyParams(change) }, 'push')}
          >
            Only this key
          </Button>
          <WorkloadLink cluster={cluster} objectKey={change.key} />
          <MarkButtonOf cluster={cluster} changes={[change]} />
        </>
      }
    >
      <p className="change-what">
        <OpMark op={change.op} /> <ChangeSummary change={change} />
      </p>
      {change.op === 'update' && content}
      <dl className="kv">
        <AuthorRows cluster={cluster} change={change} />
        <OperationRow cluster={cluster} change={change} />
        <dt>Manager</dt>
        <dd>
          {change.manager === null ? (
            <span className="dim">{unknownManagerReason(change)}</span>
          ) : (
            <Manager change={change} />
          )}
        </dd>
        <dt>Revision</dt>
        <dd>
          <Revision value={change.revision} />
          {change.op !== 'delete' && hasVersion(change) && `, ${formatKeyVersion(change.version)}`}
        </dd>
        <dt>Time</dt>
        <dd>
          <ChangeTime change={change} />
          {change.origin === 'resync' ? (
            <span title={foundLater.meaning}>, {foundLater.label}</span>
          ) : change.writtenBetween !== undefined ? (
            <>
              , not observed: between <Time value={change.writtenBetween.from} /> and{' '}
              <Time value={change.writtenBetween.to} />
            </>
          ) : change.atSource === 'bound' ? (
            ', not observed'
          ) : (
            ', observed'
          )}
        </dd>
        {isKubernetesObject(change) && <GitopsRows cluster={cluster} change={change} />}
        {isKubernetesObject(change) && <EffectRows cluster={cluster} change={change} label="Affected" />}
        <dt>Type</dt>
        <dd>{[typeLabelOf(change), routineReasonOf(change)].filter(Boolean).join('. ')}</dd>
        {change.op !== 'delete' && (
          <>
            <dt>Size</dt>
            <dd>
              <Bytes value={change.valueBytes} />
              {change.redacted && (change.sealed ? ', credentials sealed' : ', redacted')}
            </dd>
          </>
        )}
        <dt>Before</dt>
        <dd>
          {result === undefined ? (
            <span className="dim">{diff.isError ? 'not recorded' : ''}</span>
          ) : result.from.exists ? (
            <>
              <Revision value={result.from.revision} />, <Time value={result.from.at} nowMs={nowMs} />
            </>
          ) : (
            <span className="dim">the key did not exist</span>
          )}
        </dd>
      </dl>
      {change.op !== 'update' && content}
    </SidePanel>
  )
}

/** The previous version may fall in a gap. That is shown as missing history, not as a failure. */
function renderDiffError(error: unknown, onRetry: () => void) {
  if (isNotCovered(error))
    return <UnknownState title="The previous version is not recorded">{error.detail}</UnknownState>
  return <FailedState title="The two versions could not be compared" error={error} onRetry={onRetry} />
}
