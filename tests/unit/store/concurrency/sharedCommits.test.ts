import { describe, expect, it } from 'vitest'
import type { Database } from '@/lib/store/sql/engine/database'
import { createSharedCommits } from '@/lib/store/sql/sharedCommits'

const one = { id: 1, name: 'one' }
const two = { id: 2, name: 'two' }

/** Records the writes of each committed transaction. A failed transaction records nothing. */
function committing(engine: Database['engine']) {
  const commits: { done: string[]; cluster: number | undefined }[] = []
  let doing: string[] = []
  const shared = createSharedCommits(engine, (work, cluster) => {
    doing = []
    const result = work()
    commits.push({ done: doing, cluster: cluster?.id })
    return result
  })
  const write = (what: string, cluster = one) =>
    shared(() => {
      if (what === 'refused') throw new Error(what)
      doing.push(what)
      return `${what} is stored`
    }, cluster)
  return { commits, write }
}

describe('shared commits', () => {
  it('commits concurrent writes together, and returns each its own result', async () => {
    const { commits, write } = committing('sqlite')
    expect(await Promise.all([write('lanes'), write('samples', two)])).toEqual(['lanes is stored', 'samples is stored'])
    await write('later')
    expect(commits).toEqual([
      { done: ['lanes', 'samples'], cluster: 1 },
      { done: ['later'], cluster: 1 },
    ])
  })

  it('stores the other writes when one fails', async () => {
    const { commits, write } = committing('sqlite')
    const ends = await Promise.allSettled([write('lanes'), write('refused'), write('samples')])
    expect(ends.map((end) => end.status)).toEqual(['fulfilled', 'rejected', 'fulfilled'])
    expect(commits.flatMap((commit) => commit.done)).toEqual(['lanes', 'samples'])
  })

  it('limits the writes of one transaction on PostgreSQL, and keeps their order', async () => {
    const { commits, write } = committing('postgresql')
    const names = Array.from({ length: 100 }, (_, at) => `write ${at}`)
    await Promise.all(names.map((name, at) => write(name, at < 10 ? one : two)))
    expect(commits).toEqual([
      { done: names.slice(0, 64), cluster: 1 },
      { done: names.slice(64), cluster: 2 },
    ])
  })
})
