import { exactMoment } from '@/app/_client/format'
import { Time } from '@/app/_ui/Figures'
import { Summary } from '@/app/_ui/Summary'
import type { Change } from '@/lib/contract'
import { isKubernetesObject } from '@/lib/core/resourceLabel'
import { authorOf, certaintyText, writerOf } from '@/lib/words/author'
import { objectWords } from './objectWords'

/** The words and marks of one change, the same wherever it is listed. */

const opMarks = {
  create: { sign: '+', word: 'created' },
  update: { sign: '~', word: 'updated' },
  delete: { sign: '−', word: 'deleted' },
  /** Between two moments of which retention has removed one. */
  unknown: { sign: '?', word: 'not known' },
} as const

export function OpMark({ op }: { op: keyof typeof opMarks }) {
  const { sign, word } = opMarks[op]
  return (
    <span className="op-mark" data-op={op} role="img" aria-label={word} title={word}>
      {sign}
    </span>
  )
}

/** "Deployment checkout shop"; a plain key as it is. */
export function ObjectName({
  change,
}: {
  change: Pick<Change, 'key' | 'keyBase64' | 'resource' | 'namespace' | 'name'>
}) {
  const { kind, name, where } = objectWords(change)
  return (
    <span className="object-name" title={change.key ?? name}>
      {kind !== null && <span className="dim">{kind} </span>}
      <b className={kind === null ? 'mono' : undefined}>{name}</b>
      {where !== null && <span className="dim"> {where}</span>}
    </span>
  )
}

/** A time that was not observed says so. */
export function ChangeTime({ change, as = 'moment' }: { change: Change; as?: 'clock' | 'moment' | 'second' }) {
  if (change.atSource === 'observed') return <Time value={change.at} as={as} />
  const words = `Estimated time. etcd stores no timestamps, and this change was not observed live. This is the latest known time up to this revision. ${exactMoment(Date.parse(change.at))}`
  return (
    <span className="bound-time" title={words}>
      <span role="img" aria-label="about">
        ≈
      </span>
      <Time value={change.at} as={as} />
    </span>
  )
}

export function ChangeSummary({ change }: { change: Pick<Change, 'summary'> & { readonly op: keyof typeof opMarks } }) {
  return <Summary text={change.summary === '' ? opMarks[change.op].word : change.summary} />
}

export function Manager({ change }: { change: Change }) {
  if (change.manager !== null) return <span title={change.manager}>{change.manager}</span>
  return (
    <span className="dim" title={managerUnknown(change)}>
      unknown
    </span>
  )
}

/** The person where an audit log names one; fainter, the manager. */
export function Writer({ change }: { change: Change }) {
  const { by } = change
  if (by === undefined) {
    return (
      <span className="dim">
        <Manager change={change} />
      </span>
    )
  }
  return <span title={`${writerOf(change)}. ${certaintyText[by.certainty]}`}>{authorOf(by)}</span>
}

export function managerUnknown(change: Change): string {
  if (change.op === 'delete') return 'etcd does not store who deleted a key'
  return !isKubernetesObject(change) ? 'etcd does not store who wrote a key' : 'The object has no field manager'
}
