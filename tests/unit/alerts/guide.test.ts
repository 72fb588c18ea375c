import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { loadSettings } from '@/lib/config/loadSettings'
import { alertMeasure } from '@/lib/contract'
import { channelKindNames } from '@/lib/contract/alerts/channelKinds'
import { checkSettingsRules } from '@/lib/runtime/checkSettingsRules'
import { readText } from '../../support/readText'

test('the examples in the alerting guide load, and cover every rule type and channel', () => {
  const guide = readText('docs/guides/alerting.md')
  const cwd = mkdtempSync(join(tmpdir(), 'etcdscope-guide-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const env = Object.fromEntries([...guide.matchAll(/Env: (\w+)/g)].map(([, name]) => [name, 'https://secret.test/']))
  const loaded = [...guide.matchAll(/```yaml\n(.*?)```/gs)].map(([, example]) => {
    writeFileSync(
      join(cwd, 'config.yaml'),
      `clusters: [{ name: prod, endpoints: ['http://etcd.test:2379'] }]\n${example}`,
    )
    const settings = loadSettings({ ...env, ETCDSCOPE_CONFIG: 'config.yaml' }, { cwd })
    checkSettingsRules(settings)
    return settings.alerts
  })
  expect(new Set(loaded.flatMap(({ rules }) => rules.map(({ rule }) => rule.measure.kind)))).toEqual(
    new Set(alertMeasure.out.options.map(({ shape }) => shape.kind.value)),
  )
  expect(loaded.flatMap(({ notify }) => notify.channels.map(({ target }) => target.kind))).toEqual(channelKindNames)
})
