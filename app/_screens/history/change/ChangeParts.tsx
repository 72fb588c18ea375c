import { exactTimestamp } from '@/app/_client/format'
import { Breakable } from '@/app/_ui/Breakable'
import { Time } from '@/app/_ui/Figures'
import { Summary } from '@/app/_ui/Summary'
import type { Change } from '@/lib/contract'
import { isKubernetesObject } from '@/lib/core/cluster/resourceLabel'
import { printKeyName } from '@/lib/core/text/printedKey'
import { authorOf, certaintyText, writerOf } from '@/lib/format/author'
import { estimatedMark, estimatedTimeText } from '@/lib/format/estimatedTime'
import { type ObjectNameParts, objectNameParts } from '../objectNames'

const opMarks = {
  create: { sign: '+', word: 'created' },
  update: { sign: '~', word: 'updated' },
  delete: { sign: '−', word: 'deleted' },
  /** Used when retention has pruned one of the two compared versions. */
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

/** Renders a Kubernetes object as kind, name and namespace ("Deployment checkout shop"), or else the plain key. */
export function ObjectName({
  change,
}: {
  change: Pick<Change, 'key' | 'keyBase64' | 'resource' | 'namespace' | 'name'>
}) {
  return (
    <span className="object-name" title={printKeyName(change)}>
      <NameParts {...objectNameParts(change)} />
    </span>
  )
}

/** In a table, a long name wraps, and the namespace moves to a line of its own. */
export function NameParts({ kind, name, where }: ObjectNameParts) {
  return (
    <span className="name-parts">
      <span>
        {kind && <span className="dim">{kind} </span>}
        <b className={kind === null ? 'mono' : undefined}>
          <Breakable text={name} at={/(?<=.\/)/} />
        </b>
      </span>
      {where !== null && (
        <>
          {' '}
          <span className="dim">{where}</span>
        </>
      )}
    </span>
  )
}

/** Shows the time of a change, marked with ≈ if it is an estimate because the change was not observed live. */
export function ChangeTime({ change }: { change: Change }) {
  if (change.atSource === 'observed') return <Time value={change.at} />
  const tooltip = `${estimatedTimeText(change)} Estimate: ${exactTimestamp(Date.parse(change.at))}`
  return (
    <span className="bound-time" title={tooltip}>
      <span role="img" aria-label="about">
        {estimatedMark}
      </span>
      <Time value={change.at} />
    </span>
  )
}

export function ChangeSummary({ change }: { change: Pick<Change, 'summary'> & { readonly op: keyof typeof opMarks } }) {
  return <Summary text={change.summary === '' ? opMarks[change.op].word : change.summary} />
}

export function Manager({ change }: { change: Change }) {
  if (change.manager !== null) return <span title={change.manager}>{change.manager}</span>
  return (
    <span className="dim" title={unknownManagerReason(change)}>
      unknown
    </span>
  )
}

/** Shows the user from the audit log if there is one, and otherwise the field manager, dimmed. */
export function Writer({ change }: { change: Change }) {
  const { by } = change
  if (by === undefined) {
    return (
      <span className="dim" title="The audit log names no author. This is the field manager, if there is one.">
        {change.manager !== null && 'unknown, '}
        <Manager change={change} />
      </span>
    )
  }
  return <span title={`${writerOf(change)}. ${certaintyText[by.certainty]}`}>{authorOf(by)}</span>
}

export function unknownManagerReason(change: Change): string {
  if (change.op === 'delete') return 'etcd does not store who deleted a key'
  return !isKubernetesObject(change) ? 'etcd does not store who wrote a key' : 'The object has no field manager'
}
