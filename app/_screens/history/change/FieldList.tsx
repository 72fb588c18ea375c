'use client'

import { useMemo, useState } from 'react'
import { plural } from '@/app/_client/format'
import type { DiffResponse } from '@/lib/contract'
import { documentNote, incomparableNote, leaseNote, notComparedNote } from '@/lib/format/diffNotes'
import { DiffNotes } from '../object/DiffNotes'
import { parseUnified } from '../object/prepareLines'
import { HighlightedWords } from './HighlightedWords'
import { prepareEntries } from './prepareEntries'
import { type FieldChange, isEdit, prepareFields, prepareValues, redactedSizes, withBinaryField } from './prepareFields'
import { RedactedEntries } from './RedactedEntries'
import { lineWordDiff, type WordPart } from './wordDiff'

const MAX_LINES = 30
const MAX_LINE_CHARS = 600

/** Lists the changed fields with their old and new values. For a value without fields, lists the changed lines. */
export function FieldList({ diff, moreHref }: { diff: DiffResponse; moreHref: string }) {
  const [showsText, setShowsText] = useState(false)
  const documents = diff.documents ?? []
  const others = useMemo(() => withoutDocuments(diff), [diff])
  const rest = showsText ? diff : others
  return (
    <>
      {!showsText && <DocumentDiffs documents={documents} />}
      {rest !== null && <Differences diff={rest} moreHref={moreHref} />}
      {documents.length > 0 && (
        <p className="field-more">
          <button type="button" className="link" onClick={() => setShowsText(!showsText)}>
            {showsText ? 'Compare by structure' : 'Compare as text'}
          </button>
        </p>
      )}
      {diff.lease && <p className="field-more">{leaseNote(diff.lease)}</p>}
      {diff.incomparable && <p className="field-more dim">{incomparableNote}</p>}
    </>
  )
}

/** Null if the documents are all that a user changed. */
function withoutDocuments(diff: DiffResponse): DiffResponse | null {
  const { documents } = diff
  if (documents === undefined) return diff
  const changes = diff.changes.filter(({ path }) => !documents.some((one) => one.path === path))
  return changes.some(isEdit) ? { ...diff, changes } : null
}

/** The changes inside the texts that are JSON or YAML. */
export function DocumentDiffs({ documents }: { documents: NonNullable<DiffResponse['documents']> }) {
  return documents.map((document) => {
    const { fields, more } = prepareValues(document.changes)
    const note = documentNote(document)
    const title = `In ${document.path || 'the value'}`
    return (
      <section key={document.path} className="document-diff" aria-label={title}>
        <h3>{title}</h3>
        <FieldRows fields={fields} />
        {more > 0 && <p className="field-more dim">and {plural(more, 'more field')}</p>}
        {note !== null && <p className="field-more">{note}</p>}
      </section>
    )
  })
}

function FieldRows({ fields }: { fields: readonly FieldChange[] }) {
  if (fields.length === 0) return null
  return (
    <div className="field-diff">
      {fields.map(({ path, before, after }, index) => (
        <div key={index}>
          <p title={path}>{path}</p>
          {before !== null && <Removed parts={before} />}
          {after !== null && <Added parts={after} />}
        </div>
      ))}
    </div>
  )
}

function Differences({ diff, moreHref }: { diff: DiffResponse; moreHref: string }) {
  if (diff.language === 'redacted') return <Redacted diff={diff} />
  if (!diff.from.exists || !diff.to.exists) return <WholeValue diff={diff} />
  if (diff.changes.length > 0) return <Fields diff={diff} moreHref={moreHref} />
  return (
    <>
      <Lines diff={diff} moreHref={moreHref} />
      <DiffNotes diff={{ ...diff, incomparable: false }} className="field-more dim" />
    </>
  )
}

function Fields({ diff: { changes, language, truncated }, moreHref }: { diff: DiffResponse; moreHref: string }) {
  const { fields, count, unimportant, more } = useMemo(
    () => prepareFields(language === 'yaml' ? changes.map(withBinaryField) : changes),
    [changes, language],
  )
  const atLeast = truncated ? 'At least ' : ''
  return (
    <section aria-label="Fields changed">
      <h3>
        {fields.length === 0 && !truncated
          ? 'Only server-managed fields changed'
          : `${atLeast}${plural(count, 'field')} changed`}
      </h3>
      <FieldRows fields={fields} />
      {more > 0 && (
        <p className="field-more">
          <a className="link" href={moreHref}>
            {atLeast}
            {plural(more, 'more field')} in the diff
          </a>
        </p>
      )}
      {unimportant > 0 && (
        <p className="field-more dim">and {plural(unimportant, 'field')} managed by the server or kubectl</p>
      )}
    </section>
  )
}

const Removed = ({ parts }: { parts: readonly WordPart[] }) => (
  <del>
    <span className="visually-hidden">was </span>
    <HighlightedWords parts={parts} />
  </del>
)
const Added = ({ parts }: { parts: readonly WordPart[] }) => (
  <ins>
    <span className="visually-hidden">is </span>
    <HighlightedWords parts={parts} />
  </ins>
)

/** Shows the changed lines when the diff has no changed fields, as with plain text. */
function Lines({ diff, moreHref }: { diff: DiffResponse; moreHref: string }) {
  const pairs = useMemo(() => changedPairs(diff), [diff])
  if (pairs.length === 0) return <h3>The {diff.truncated ? 'start of the value' : 'value'} is the same as before</h3>
  return (
    <section aria-label="Lines changed">
      <h3>{diff.language === 'hex' ? 'Bytes changed' : 'Lines changed'}</h3>
      <div className="field-diff">
        {pairs.slice(0, MAX_LINES).map(({ before, after }, index) => {
          const words = before === null || after === null ? null : lineWordDiff(before, after)
          return (
            <div key={index}>
              {before !== null && <Removed parts={words?.before ?? unpairedLine(before)} />}
              {after !== null && <Added parts={words?.after ?? unpairedLine(after)} />}
            </div>
          )
        })}
      </div>
      {pairs.length > MAX_LINES && (
        <p className="field-more">
          <a className="link" href={moreHref}>
            {plural(pairs.length - MAX_LINES, 'more line')} in the diff
          </a>
        </p>
      )}
    </section>
  )
}

function changedPairs(diff: DiffResponse): readonly { before: string | null; after: string | null }[] {
  return parseUnified(diff).flatMap(({ left, right }) => {
    if (left !== null && right !== null && !left.changed) return []
    return [{ before: left?.text ?? null, after: right?.text ?? null }]
  })
}

function unpairedLine(text: string): readonly WordPart[] {
  return [{ text: text.length > MAX_LINE_CHARS ? `${text.slice(0, MAX_LINE_CHARS)} …` : text, changed: false }]
}

const MAX_VALUE_CHARS = 4000

/** Shows the whole value of a key that was created or deleted. */
function WholeValue({ diff }: { diff: DiffResponse }) {
  const created = diff.to.exists
  const text = created ? diff.after : diff.before
  const shown = text.slice(0, MAX_VALUE_CHARS)
  return (
    <section aria-label={created ? 'Value' : 'Previous value'}>
      <h3>{created ? 'Created with' : diff.from.exists ? 'Value before deletion' : 'Deleted'}</h3>
      {shown !== '' && (
        <div className="field-diff">
          <div>
            {created ? (
              <Added parts={[{ text: shown, changed: false }]} />
            ) : (
              <Removed parts={[{ text: shown, changed: false }]} />
            )}
          </div>
        </div>
      )}
      {text.length > shown.length && (
        <p className="field-more dim">
          The first {shown.length.toLocaleString('en-US')} of {text.length.toLocaleString('en-US')} characters
        </p>
      )}
    </section>
  )
}

/** Shows the length of a secret value and whether it changed. */
function Redacted({ diff }: { diff: DiffResponse }) {
  const { before, after, changed } = redactedSizes(diff)
  const entries = prepareEntries(diff)
  return (
    <section aria-label="Redacted value">
      <h3>Value</h3>
      <div className="field-diff">
        <div>
          {before !== null && changed && <Removed parts={[{ text: `${before}, redacted`, changed: false }]} />}
          {after !== null && changed && <Added parts={[{ text: `${after}, redacted, changed`, changed: false }]} />}
          {!changed && (
            <p>{[after ?? before, 'redacted', !diff.incomparable && 'unchanged'].filter(Boolean).join(', ')}</p>
          )}
        </div>
      </div>
      <p className="field-more dim">
        Redacted values cannot be shown. Their lengths and keyed fingerprints show which ones changed.{' '}
        {notComparedNote(diff.notCompared)}
      </p>
      {entries !== null && (
        <RedactedEntries entries={entries.filter(({ state }) => state !== 'equal' && state !== 'unknown')} />
      )}
    </section>
  )
}
