'use client'

import { plural } from '@/app/_client/format'
import { Time } from '@/app/_ui/Figures'
import type { DriftEdit, DriftField } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { writerOf } from '@/lib/format/author'
import { driftNoteTexts, driftValueText, sourceText, withoutFieldsText } from '@/lib/format/driftText'
import { RollBackChange } from '../../compare/RollBackChange'
import { HighlightedWords } from '../../history/change/HighlightedWords'
import { wordDiff } from '../../history/change/wordDiff'
import { objectTitle } from '../../history/objectNames'

/** One hand edit, with the fields that still have its values. */
export function DriftItem({ cluster, edit }: { cluster: string; edit: DriftEdit }) {
  const { key, revision, epoch, fields, fieldCount, notes } = edit
  const href = objectHref(cluster, { key }, { to: revision ?? undefined })
  return (
    <li>
      <div className="drift-head">
        <div>
          <a className="link" href={href} title={key}>
            <b>{objectTitle(edit)}</b>
          </a>
          <small>
            {sourceText(edit.source)} · {edit.op === 'delete' ? 'deleted' : 'edited'} by{' '}
            <bdi>{writerOf(edit) ?? 'an unknown author'}</bdi>
            {edit.at !== null && (
              <>
                , <Time value={edit.at} />
              </>
            )}
          </small>
        </div>
        {edit.canUndo && revision !== null && (
          <RollBackChange cluster={cluster} change={{ key, revision, epoch }} isProven={false} />
        )}
      </div>
      {fields.length === 0 ? (
        <p>{withoutFieldsText(edit)}</p>
      ) : (
        <dl className="drift-fields">
          {fields.map((field, index) => (
            <Field key={index} field={field} />
          ))}
        </dl>
      )}
      {fieldCount > fields.length && <p className="dim">and {plural(fieldCount - fields.length, 'more field')}</p>}
      {notes.length > 0 && <p className="dim">{notes.map((note) => driftNoteTexts[note]).join(' ')}</p>}
    </li>
  )
}

function Field({ field }: { field: DriftField }) {
  const [managed, present] = [driftValueText(field, 'managed'), driftValueText(field, 'present')]
  const words = field.op === 'replace' && !field.redacted ? wordDiff(managed, present) : null
  return (
    <div>
      <dt>{field.path}</dt>
      <dd data-absent={field.managed === undefined}>
        <small>Managed</small>
        <span>
          <HighlightedWords parts={words?.before ?? [{ text: managed, changed: false }]} />
        </span>
      </dd>
      <dd data-absent={field.present === undefined}>
        <small>Present</small>
        <span>
          <HighlightedWords parts={words?.after ?? [{ text: present, changed: false }]} />
        </span>
      </dd>
    </div>
  )
}
