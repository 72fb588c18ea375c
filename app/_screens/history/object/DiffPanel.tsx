'use client'

import { useMemo } from 'react'
import { isNotCovered } from '@/app/_client/apiProblem'
import { CaveatScope } from '@/app/_client/caveats'
import { copyText } from '@/app/_client/copyText'
import { formatBytes, plural } from '@/app/_client/format'
import { useUrlParam } from '@/app/_client/useUrlState'
import { Button, IconButton } from '@/app/_ui/Button'
import { ScopeCaveats } from '@/app/_ui/Caveats'
import { Revision, Time } from '@/app/_ui/Figures'
import { Menu, MenuItem } from '@/app/_ui/Menu'
import { Segmented } from '@/app/_ui/Segmented'
import { FailedState, LoadingState, StaleNote, UnknownState } from '@/app/_ui/States'
import type { Change, DiffResponse } from '@/lib/contract'
import type { KeyName } from '@/lib/contract/plain'
import { hasCaveat } from '@/lib/contract/plain'
import { writerOf } from '@/lib/format/author'
import { hasVersion } from '@/lib/format/changeLabels'
import { incomparableNote, leaseNote } from '@/lib/format/diffNotes'
import { DocumentDiffs } from '../change/FieldList'
import { prepareEntries } from '../change/prepareEntries'
import { redactedSizes } from '../change/prepareFields'
import { RedactedEntries } from '../change/RedactedEntries'
import { useRevealedDiff } from '../change/useRevealedDiff'
import { BlameView } from './BlameView'
import { DiffTable } from './DiffTable'
import { serverManagedSections } from './prepareFolds'
import { countLines, type DiffCounts, parseUnified } from './prepareLines'
import { stepSpec } from './prepareVersions'
import { useObjectDiff } from './useObjectDiff'
import type { VersionSelection } from './useVersionSelection'
import { useWide } from './useWide'
import { VersionValue } from './VersionValue'

interface DiffPanelProps {
  readonly cluster: string
  readonly named: KeyName
  readonly versions: readonly Change[]
  readonly selection: VersionSelection
  /** True while older pages are being loaded in search of a version that is selected in the URL. */
  readonly seeking: boolean
}

const modes = [
  { value: 'split', label: 'Side by side' },
  { value: 'inline', label: 'Inline' },
  { value: 'value', label: 'Value' },
  { value: 'blame', label: 'Blame' },
] as const
type Mode = (typeof modes)[number]['value']
const toLabels = { split: 'To', inline: 'To', value: 'Value at', blame: 'Blame at' } as const

/** Compares two versions, or shows only the newer one as a plain value or with blame. */
export const DiffPanel = (props: DiffPanelProps) => (
  <CaveatScope>
    <Comparison {...props} />
  </CaveatScope>
)

function Comparison({ cluster, named, versions, selection, seeking }: DiffPanelProps) {
  const { query, params, isOnlyVersion } = useObjectDiff(cluster, named, selection.compared)
  const [viewParam, setViewParam] = useUrlParam('view')
  const [foldText, setFold] = useUrlParam('fold')
  const wide = useWide()
  const defaultMode: Mode = isOnlyVersion ? 'value' : wide ? 'split' : 'inline'
  const mode = modes.find(({ value }) => value === viewParam)?.value ?? defaultMode
  const fold = foldText !== '0'
  const isDiffMode = mode === 'split' || mode === 'inline'
  const isCurrent = isDiffMode && !query.isPlaceholderData && !selection.compared.missing
  const { revealed, control } = useRevealedDiff({ cluster, ...params }, isCurrent ? query.data : undefined)
  const diff = revealed ?? query.data
  const rows = useMemo(() => (diff === undefined ? [] : parseUnified(diff)), [diff])
  const yaml = diff?.language === 'yaml'
  const counts = useMemo(() => countLines(rows, yaml ? serverManagedSections(rows) : []), [rows, yaml])
  const step = (to: 'older' | 'newer') => stepSpec(versions, selection.compared, to)
  const [older, newer] = [step('older'), step('newer')]
  return (
    <section className="panel diff-panel" aria-label="Comparison">
      <div className="panel-head">
        <Segmented label="View" value={mode} options={modes} onChange={(next) => setViewParam(next, 'replace')} />
        {mode !== 'value' && yaml && (
          <Button aria-pressed={fold} onClick={() => setFold(fold ? '0' : null, 'replace')}>
            Fold managed fields
          </Button>
        )}
        <div className="panel-actions">
          {query.isError && diff !== undefined && <StaleNote>Outdated: the refresh failed</StaleNote>}
          {diff !== undefined && isDiffMode && diff.language !== 'redacted' && (
            <Counts {...counts} isMaximum={hasCaveat(diff, 'limit')} hasOtherLease={diff.lease !== undefined} />
          )}
          {diff !== undefined && <CopyMenu diff={diff} />}
          <span className="spec-steps">
            <IconButton
              icon="left"
              label="Previous configuration change"
              disabled={older === null}
              onClick={() => older !== null && selection.setBoth(older)}
            />
            <IconButton
              icon="right"
              label="Next configuration change"
              disabled={newer === null}
              onClick={() => newer !== null && selection.setBoth(newer)}
            />
          </span>
        </div>
      </div>
      <div className="diff-ends" data-mode={mode}>
        {isDiffMode && <VersionLabel label="From" version={selection.compared.from} />}
        <VersionLabel label={toLabels[mode]} version={selection.compared.to} />
      </div>
      <ScopeCaveats />
      {isDiffMode && diff?.lease && <p className="diff-note">{leaseNote(diff.lease)}</p>}
      {control && <div className="diff-note">{control}</div>}
      {isCurrent && diff?.documents && (
        <div className="diff-documents">
          <DocumentDiffs documents={diff.documents} />
        </div>
      )}
      <div className="diff-body" data-old={query.isPlaceholderData}>
        {selection.compared.missing && !seeking ? (
          <UnknownState title="A version in the URL is not recorded">Choose a version from the list.</UnknownState>
        ) : diff === undefined || selection.compared.missing ? (
          query.isError ? (
            renderDiffError(query.error, () => void query.refetch())
          ) : (
            <LoadingState />
          )
        ) : mode === 'value' ? (
          <VersionValue cluster={cluster} named={named} version={selection.compared.to} />
        ) : mode === 'blame' ? (
          <BlameView cluster={cluster} named={named} version={selection.compared.to} foldUnimportant={fold} />
        ) : diff.language === 'redacted' ? (
          <RedactedDiff diff={diff} />
        ) : (
          <DiffTable
            key={`${diff.from.revision}-${diff.to.revision}`}
            rows={rows}
            language={diff.language}
            split={mode === 'split'}
            foldUnimportant={fold}
            isOnlyVersion={isOnlyVersion}
            diff={diff}
          />
        )}
      </div>
    </section>
  )
}

function renderDiffError(error: unknown, onRetry: () => void) {
  if (isNotCovered(error))
    return <UnknownState title="One of the versions is in a recording gap">{error.detail}</UnknownState>
  return <FailedState title="The two versions could not be compared" error={error} onRetry={onRetry} />
}

function Counts(props: DiffCounts & { isMaximum: boolean; hasOtherLease: boolean }) {
  const { added, removed, places, unimportant, isMaximum, hasOtherLease } = props
  if (places === 0 && hasOtherLease) return <small>only the lease differs</small>
  if (places === 0) return <small>{unimportant === 0 ? 'equal' : 'only server-managed fields differ'}</small>
  return (
    <small className="diff-counts">
      {isMaximum && 'at most '}
      <b data-side="added">+{added.toLocaleString('en-US')}</b>{' '}
      <b data-side="removed">−{removed.toLocaleString('en-US')}</b> in {plural(places, 'place')}
    </small>
  )
}

function CopyMenu({ diff }: { diff: DiffResponse }) {
  return (
    <Menu label="Copy" trigger={<IconButton icon="copy" label="Copy values" />}>
      <MenuItem onSelect={() => copyText(diff.before)} note={formatBytes(diff.before.length)}>
        Copy From
      </MenuItem>
      <MenuItem onSelect={() => copyText(diff.after)} note={formatBytes(diff.after.length)}>
        Copy To
      </MenuItem>
      <MenuItem onSelect={() => copyText(diff.unified)}>Copy as unified diff</MenuItem>
    </Menu>
  )
}

function VersionLabel({ label, version }: { label: string; version: Change | null }) {
  if (version === null) {
    return (
      <span>
        <b>{label}</b> <span className="dim">no earlier version</span>
      </span>
    )
  }
  return (
    <span>
      <b>{label}</b> <Revision value={version.revision} />{' '}
      <span className="dim">
        {version.op === 'delete' ? 'deleted, ' : hasVersion(version) && `version ${version.version}, `}
        <Time value={version.at} />
        {writerOf(version) !== null && `, ${writerOf(version)}`}
      </span>
    </span>
  )
}

/** Shows the length of a secret value and whether it changed. */
function RedactedDiff({ diff }: { diff: DiffResponse }) {
  const { before, after, changed } = redactedSizes(diff)
  const entries = prepareEntries(diff)
  return (
    <>
      <div className="state">
        <p>
          <b>
            {before !== null && before !== after && `${before} before, `}
            {after === null
              ? 'deleted'
              : `${after}, redacted, ${before === null ? 'created' : changed ? 'changed' : diff.incomparable ? 'possibly changed' : 'unchanged'}`}
          </b>
        </p>
        <p className="mid">
          {diff.incomparable
            ? incomparableNote
            : 'Redacted values cannot be shown. Their lengths and keyed fingerprints show which ones changed.'}
        </p>
      </div>
      {entries !== null && <RedactedEntries entries={entries} />}
    </>
  )
}
