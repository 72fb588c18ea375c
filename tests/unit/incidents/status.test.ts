import { expect, it, onTestFinished, vi } from 'vitest'
import { runCli } from '../../support/product/runCli'
import { at, openIncidentDatabase } from './modelCluster'

it('status names an open incident, although no alert is firing', async () => {
  const db = await openIncidentDatabase()
  onTestFinished(() => db.close())
  await db.addModel((signal, member, seconds) =>
    signal === 'fsync' && member === 'm2' && seconds > 60 ? 0.3 : undefined,
  )
  vi.setSystemTime(at(150))
  onTestFinished(() => void vi.useRealTimers())
  const { out } = await runCli(['status'], { env: { DATABASE_URL: db.options.databaseUrl } })
  expect(out).toMatch(/incident:? +Suspected: slow disk on m2/)
})
