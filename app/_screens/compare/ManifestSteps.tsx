'use client'

import { useMemo, useState } from 'react'
import { endpointHref, type QueryParams, request } from '@/app/_client/api'
import { plural } from '@/app/_client/format'
import { useApi } from '@/app/_client/useApi'
import { useUnsealing } from '@/app/_client/useUnsealing'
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
import { CredentialOffer, CredentialSwitch } from './CredentialSteps'
import { HelmNotes } from './HelmNotes'
import { PatchSteps } from './PatchSteps'
import { Steps } from './Steps'

/**
 * Shows the steps of a Kubernetes rollback, or of the undo of any change. The response normally contains the file to download. If the file is too
 * large for that, it is downloaded from the export endpoint.
 */
export function ManifestSteps({ cluster, what }: { cluster: string; what: QueryParams<'rollback'> }) {
  const [withRelated, setWithRelated] = useState(what.related === 'true')
  const [isAlone, setAlone] = useState(false)
  const [isWhole, setWhole] = useState(false)
  const [isDeclined, setDeclined] = useState(false)
  const { undo, ...selection } = what
  const isUndo = undo !== undefined && !isWhole
  const point =
    undo === undefined
      ? {}
      : isWhole
        ? { at: String(BigInt(undo) - 1n) }
        : ({ undo, only: isAlone ? 'true' : undefined } as const)
  const input = { cluster, ...selection, ...point, related: withRelated ? 'true' : 'false' } as const
  const query = useApi('rollback', input, {
    gcTime: 0,
    // Never show the manifest of another point in time.
    placeholderData: () => undefined,
  })
  const unsealing = useUnsealing(input, () => request('rollback', { ...input, unseal: 'true' }))
  if (query.data === undefined) return queryState(query, { failed: 'The rollback could not be prepared' })
  const plan = unsealing.opened ?? query.data
  const { file, commands, objects, unchanged, truncated, patch, commandTarget, noPatchReason, related, notes } = plan
  const isOffered =
    unsealing.isAllowed && !unsealing.opened && !isDeclined && plan.advice.some(({ kind }) => kind === 'sealed')
  // The remarks on the manifest are about the file without credentials, such as how to fill them in.
  const advice = isOffered ? plan.advice.filter(({ kind }) => kind !== 'manifest') : plan.advice
  const targetNote = commandTarget && (notes ? endpointNote : contextNote)(commandTarget)
  const isPatchSame = (isUndo || patch?.isLatest === true) && file !== null && objects.length === 1
  const isOptional = isFileOptional({ file, commands })
  const isPatched = commands.some((command) => command.includes(' --type=json '))
  const hasConflict = advice.some(({ kind }) => kind === 'conflict')
  // A patch is only missed if the rollback discards later changes, or leaves the object out.
  const isPatchMissed =
    noPatchReason !== undefined &&
    notes === undefined &&
    (advice.some(({ kind }) => kind === 'later-changes') || (commands.length === 0 && unchanged === 0))
  const offersPatch = !isWhole && !hasConflict && !isOffered
  const save = ({ name, text, exportQuery }: NonNullable<typeof file>) =>
    text === null ? download(endpointHref('export', { cluster, ...exportQuery })) : saveFile(name, text)
  const needsFile = notes !== undefined || (commands.length > 0 && !isOptional)
  const saveOpened = (opened: RollbackResponse) => {
    if (needsFile && opened.file?.hasCredentials) save(opened.file)
  }
  return (
    <Steps
      offer={
        isOffered && (
          <CredentialOffer
            unsealing={unsealing}
            needsFile={needsFile}
            onAccept={() => unsealing.open(saveOpened)}
            onDecline={() => setDeclined(true)}
          />
        )
      }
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
      {plan.helm && <HelmNotes helm={plan.helm} />}
      {!isOffered && (plan.sealed || unsealing.opened) && (
        <CredentialSwitch unsealing={unsealing} onLeaveOut={() => setDeclined(true)} />
      )}
      {related !== undefined && (
        <p>
          <Button onClick={() => setWithRelated(!withRelated)}>
            {withRelated ? 'Undo only this change' : `Also undo ${plural(related, 'related change')}`}
          </Button>
        </p>
      )}
      {plan.transaction !== undefined && (
        <p>
          <Button onClick={() => setAlone(!isAlone)}>
            {isAlone ? `Undo all ${plural(plan.transaction, 'key')} of its transaction` : 'Undo only one key'}
          </Button>
        </p>
      )}
      {((hasConflict && (isAlone || plan.transaction === undefined)) || isWhole) && (
        <p>
          <Button onClick={() => setWhole(!isWhole)}>
            {isWhole ? 'Undo only this change' : 'Restore the whole earlier version'}
          </Button>
        </p>
      )}
      {offersPatch && patch && !(isPatchSame && isPatched) && (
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
      {!isOffered && notes !== undefined && notes.length > 0 && <pre>{notes.join('\n')}</pre>}
      {truncated && <p>The preview is incomplete.{file && ' Read the file for the other objects.'}</p>}
      {!isOffered && unchanged > 0 && (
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
