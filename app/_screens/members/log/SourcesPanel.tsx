'use client'

import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Count, Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { Status } from '@/app/_ui/StatusMark'
import type { LogSource } from '@/lib/contract'
import { sourceStates } from './prepareLog'

const typeNames = { file: 'File', pod: 'Pod', push: 'Push', import: 'Import' } as const
const nameOf = ({ type, name }: LogSource) => `${typeNames[type]} ${name}`.trim()
const keyOf = (source: LogSource) => `${source.member} ${nameOf(source)}`

function problemOf(source: LogSource): string | null {
  if (source.state === 'failing') return `${nameOf(source)}: ${source.error}`
  return source.isUnknownMember ? `${source.member} is not a current member of this cluster. Check the name.` : null
}

export function SourcesPanel({ sources }: { sources: readonly LogSource[] }) {
  const problems = [...new Set(sources.flatMap((source) => problemOf(source) ?? []))]
  const foot = (
    <div className="log-details">
      {problems.map((problem) => (
        <p key={problem}>{problem}</p>
      ))}
    </div>
  )
  return (
    <Panel title="Sources" flush foot={problems.length === 0 ? undefined : foot}>
      <DataTable
        id="log-sources"
        label="Log sources"
        rows={sources}
        columns={columns}
        rowKey={keyOf}
        maxHeightPx={360}
      />
    </Panel>
  )
}

const columns: readonly Column<LogSource>[] = [
  {
    id: 'member',
    narrow: 'title',
    head: 'Member',
    width: 'minmax(90px, 1fr)',
    cell: ({ member }) => member,
    sort: ({ member }) => member,
  },
  {
    id: 'source',
    narrow: 'line',
    head: 'Source',
    width: 'minmax(180px, 4fr)',
    cell: (source) => <span title={source.name}>{nameOf(source)}</span>,
    sort: nameOf,
  },
  {
    id: 'state',
    narrow: 'side',
    head: 'State',
    width: '136px',
    cell: ({ state }) => <Status tone={sourceStates[state][0]}>{sourceStates[state][1]}</Status>,
    sort: ({ state }) => sourceStates[state][1],
  },
  {
    id: 'lines',
    head: 'Lines read',
    width: '100px',
    align: 'end',
    cell: ({ lines }) => <Count value={lines} />,
    sort: ({ lines }) => lines,
  },
  {
    id: 'unrecognized',
    head: 'Unrecognized',
    width: '120px',
    align: 'end',
    cell: ({ unrecognized }) => <Count value={unrecognized} />,
    sort: ({ unrecognized }) => unrecognized,
  },
  {
    id: 'last',
    head: 'Last line',
    width: '128px',
    cell: ({ lastLineAt }) => (lastLineAt === null ? <span className="dim">none</span> : <Time value={lastLineAt} />),
    sort: ({ lastLineAt }) => lastLineAt,
  },
]
