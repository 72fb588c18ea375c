import { downtimeMs } from './memberStory'
import type { HistoryContext } from './past'

const slowFsyncEveryMs = 40_000

/** Returns the log that one member wrote in the generated history, in the format of etcd 3.5. */
export function memberLog({ story, members, readings, fromMs, toMs, random }: HistoryContext, index: number): string[] {
  const lines: { atMs: number; text: string }[] = []
  const write = (atMs: number, level: 'info' | 'warn', msg: string, fields: object = {}) =>
    lines.push({
      atMs,
      text: JSON.stringify({ level, ts: new Date(atMs).toISOString(), caller: 'demo', msg, ...fields }),
    })
  const idOf = (member: number) => members[member]?.id
  const id = idOf(index)

  for (const { lostMs, atMs, kind, from, to, term } of story.elections) {
    if (kind === 'crash' && index === from) {
      write(lostMs + downtimeMs - 900, 'info', 'starting an etcd server', { name: members[index]?.name })
      write(lostMs + downtimeMs, 'info', 'ready to serve client requests')
      continue
    }
    if (kind === 'crash')
      write(lostMs + 40, 'warn', 'peer became inactive (message send to peer failed)', { 'peer-id': idOf(from) })
    if (kind === 'transfer' && index === from)
      write(atMs - 5, 'info', `${id} [term ${term - 1n}] starts to transfer leadership to ${idOf(to)}`)
    if (kind === 'timeout' && index === from) {
      const late = {
        to: idOf(to),
        'heartbeat-interval': '100ms',
        'expected-duration': '200ms',
        'exceeded-duration': '1.6s',
      }
      write(
        atMs - 20,
        'warn',
        'leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk',
        late,
      )
    }
    if (index === to) write(atMs - 3, 'info', `${id} is starting a new election at term ${term - 1n}`)
    write(atMs - 1, 'info', `${id} became ${index === to ? 'leader' : 'follower'} at term ${term}`)
    write(atMs, 'info', `raft.node: ${id} elected leader ${idOf(to)} at term ${term}`)
  }
  for (let atMs = fromMs; atMs < toMs; atMs += slowFsyncEveryMs) {
    if (!story.hasSlowDisk(index, atMs)) continue
    const took = `${(1 + random()).toFixed(3)}s`
    write(atMs, 'warn', 'slow fdatasync', { took, 'expected-duration': '1s' })
    const request = 'key:"/registry/pods/" range_end:"/registry/pods0" '
    const response = 'range_response_count:38 size:1213440'
    write(atMs + 30, 'warn', 'apply request took too long', { took, prefix: 'read-only range ', request, response })
  }
  for (const [i, { atMs, compactRevision }] of readings.entries()) {
    if (compactRevision > (readings[i - 1]?.compactRevision ?? compactRevision) && !story.isDown(index, atMs))
      write(atMs, 'info', 'finished scheduled compaction', {
        'compact-revision': Number(compactRevision),
        took: '12ms',
      })
  }
  return lines.sort((a, b) => a.atMs - b.atMs).map(({ text }) => text)
}
