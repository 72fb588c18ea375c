import { expect } from 'vitest'
import type { CollectorHarness } from '../collector/collectorHarness'
import { runCli } from '../product/runCli'
import type { ReleaseDriver } from './releaseDriver'

/** Expects that `etcdscope drift` lists exactly the hand edits that the driver knows to be in effect. */
export async function expectDrift(driver: ReleaseDriver, etcd: CollectorHarness): Promise<void> {
  const known = await driver.editsInEffect()
  await etcd.recorded(await driver.revision())
  const env = { DATABASE_URL: etcd.databaseUrl }
  const { out } = await runCli(['drift', '-n', driver.namespace, '--json'], { env })
  const listed = JSON.parse(out).items.flatMap(({ op, fields, ...edit }) =>
    op === 'delete' ? { ...edit, field: null } : fields.map((field) => ({ ...edit, ...asInDriver(field) })),
  )
  const sameIn = (edits, { key, field }) => edits.find((edit) => edit.key === key && edit.field === field)
  // A client-side Helm does not write a custom resource if its chart drops a field that is already gone.
  const isUnknowable = ({ key, present, notes }) =>
    key.includes('/widgets/') && present === undefined && notes.includes('may-be-adopted')
  const found = listed.filter((edit) => sameIn(known, edit) || !isUnknowable(edit))
  // The default of a field that the chart has dropped was never stored, so the field can be listed as unset.
  const expected = known.map((edit) =>
    edit.isInChart || sameIn(listed, edit)?.managed !== undefined ? edit : { ...edit, managed: undefined },
  )
  expect.soft(found.map(lineOf).sort(), driver.log.join('\n')).toEqual(expected.map(lineOf).sort())
}

const lineOf = ({ key, field, revision, managed, present }) =>
  `${key} at ${revision}: ${field === null ? 'deleted' : `${field} ${JSON.stringify({ managed, present })}`}`

/** The driver names the port by its number, and an added or removed variable by its value. */
function asInDriver({ path, managed, present }) {
  const field = path.replace('[name=http]', '[80]').replaceAll('[name=', '[')
  return /\.env\[\w+]$/.test(field)
    ? { field: `${field}.value`, managed: managed?.value, present: present?.value }
    : { field, managed, present }
}
