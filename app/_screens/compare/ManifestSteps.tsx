'use client'

import { useMemo, useState } from 'react'
import { endpointHref, type QueryParams } from '@/app/_client/api'
import { plural } from '@/app/_client/format'
import { useApi } from '@/app/_client/useApi'
import { Button } from '@/app/_ui/Button'
import { download, saveFile } from '@/app/_ui/SaveButton'
import { queryState } from '@/app/_ui/States'
import type { RollbackResponse } from '@/lib/contract'
import { groupBy } from '@/lib/core/groupBy'
import { contextNote, endpointNote } from '@/lib/format/clusterCommands'
import { isFileOptional } from '@/lib/format/isFileOptional'
import { noPatchText } from '@/lib/format/patchConflict'
import { DiffTable } from '../history/object/DiffTable'
import { parseUnified } from '../history/object/prepareLines'
import { AdviceList } from './AdviceList'
import { PatchSteps } from './PatchSteps'
import { Steps } from './Steps'
import { UnsealButton } from './UnsealButton'

/**
 * Shows the steps of a Kubernetes rollback, or of the undo of any change. The response normally contains the file to download. If the file is too
 * large for that, it is downloaded from the export endpoint.
 */
export function ManifestSteps({ cluster, what }: { cluster: string; what: QueryParams<'rollback'> }) {
  const [withRelated, setWithRelated] = useState(false)
  const [isWhole, setWhole] = useState(false)
  const [isUnsealed, setUnsealed] = useState(false)
  const { undo, ...selection } = what
  const isUndo = undo !== undefined && !isWhole
  const point = undo === undefined ? {} : isWhole ? { at: String(BigInt(undo) - 1n) } : { undo }
  const query = useApi(
    'rollback',
    {
      cluster,
      ...selection,
      ...point,
      related: withRelated ? 'true' : 'false',
      unseal: isUnsealed ? 'true' : undefined,
    },
    {
      gcTime: 0,
      // Each such request is written to the operator log.
      ...(isUnsealed && { staleTime: Number.POSITIVE_INFINITY }),
      // Never show the manifest of another point in time.
      placeholderData: () => undefined,
    },
  )
  if (query.data === undefined) return queryState(query, { failed: 'The rollback could not be prepared' })
  const { file, commands, objects, unchanged, truncated, advice, patch, commandTarget } = query.data
  const { noPatchReason, related, notes, sealed } = query.data
  const targetNote = commandTarget && (notes ? endpointNote : contextNote)(commandTarget)
  const isPatchSame = (isUndo || patch?.isLatest === true) && file !== null && objects.length === 1
  const isOptional = isFileOptional({ file, commands })
  const hasConflict = advice.some(({ kind }) => kind === 'conflict')
  // A patch is only missed if the rollback discards later changes, or leaves the object out.
  const isPatchMissed =
    noPatchReason !== undefined &&
    notes === undefined &&
    (advice.some(({ kind }) => kind === 'later-changes') || (commands.length === 0 && unchanged === 0))
  const offersPatch = !isWhole && !hasConflict
  const save = ({ name, text, exportQuery }: NonNullable<typeof file>) =>
    text === null ? download(endpointHref('export', { cluster, ...exportQuery })) : saveFile(name, text)
  return (
    <Steps
      isFileOptional={isOptional}
      onDownload={file === null ? null : () => save(file)}
      command={commands.join('\n')}
      targetNote={targetNote}
    >
      {objects.length > 1 && (
        <p>
          {truncated && 'At least: '}
          {countsText(objects)}
        </p>
      )}
      <AdviceList label="Warnings" advice={advice} />
      {(sealed || isUnsealed) && <UnsealButton isOn={isUnsealed} onChange={setUnsealed} />}
      {related !== undefined && (
        <p>
          <Button onClick={() => setWithRelated(!withRelated)}>
            {withRelated ? 'Undo only this change' : `Also undo ${plural(related, 'related change')}`}
          </Button>
        </p>
      )}
      {(hasConflict || isWhole) && (
        <p>
          <Button onClick={() => setWhole(!isWhole)}>
            {isWhole ? 'Undo only this change' : 'Restore the whole earlier version'}
          </Button>
        </p>
      )}
      {offersPatch && patch && !(isPatchSame && isOptional) && (
        <PatchSteps hasSameResult={isPatchSame} patch={patch} targetNote={targetNote} />
      )}
      {offersPatch && isPatchMissed && <p className="mid">{noPatchText(noPatchReason)}</p>}
      {objects.map((object) => (
        <ObjectPreview
          key={object.title}
          object={object}
          language={notes ? 'text' : 'yaml'}
          isOpen={objects.length <= MAX_OPEN_PREVIEWS}
        />
      ))}
      {notes !== undefined && notes.length > 0 && <pre>{notes.join('\n')}</pre>}
      {truncated && <p>The preview is incomplete. Read the file for the other objects.</p>}
      {unchanged > 0 && (
        <p className="mid">
          {objects.length === 0 && !truncated
            ? 'Nothing to roll back. The current state already matches.'
            : `The file leaves out ${plural(unchanged, 'unchanged object')}.`}
        </p>
      )}
    </Steps>
  )
}

const MAX_OPEN_PREVIEWS = 3
const actions = { replace: 'Revert', create: 'Re-create', delete: 'Delete' } as const

/** The review scrolls, so a deletion can be out of sight. */
const countsText = (objects: RollbackResponse['objects']) =>
  [...groupBy(objects, ({ action }) => action)]
    .map(([action, { length }]) => `${actions[action]} ${plural(length, 'object')}.`)
    .join(' ')

interface PreviewProps {
  readonly object: RollbackResponse['objects'][number]
  readonly language: 'text' | 'yaml'
  readonly isOpen: boolean
}

function ObjectPreview({ object, language, isOpen }: PreviewProps) {
  const rows = useMemo(() => parseUnified(object), [object])
  return (
    <details open={isOpen}>
      <summary>
        {actions[object.action]} <b>{object.title}</b>
      </summary>
      <div className="diff-body">
        <DiffTable diff={object} rows={rows} language={language} split={false} foldUnimportant={false} />
      </div>
    </details>
  )
}
