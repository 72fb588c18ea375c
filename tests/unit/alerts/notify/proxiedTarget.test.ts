import { expect, it } from 'vitest'
import { compilePolicy } from '@/lib/alerts/notify/network/addressRules'
import { checkProxiedTarget } from '@/lib/alerts/notify/network/checkedTarget'

const addresses: Record<string, string> = { 'public.test': '1.1.1.1', 'private.test': '10.0.0.7' }
async function resolve(host: string) {
  const address = addresses[host]
  if (address === undefined) throw new Error('ENOTFOUND')
  return [{ address, family: 4 }]
}
const check = (url: string, allow: string[] = []) =>
  checkProxiedTarget(new URL(url), compilePolicy({ allowPrivate: false, allow }), resolve)

it.each([
  ['https://public.test', []],
  ['https://hooks.slack.com/services/x', []],
  ['https://api.atlassian.com/jsm/ops/integration', []],
  ['http://1.1.1.1', []],
  ['https://private.test', ['10.0.0.0/8']],
  ['http://private.test', ['private.test']],
  ['https://unknown.corp.test', ['*.corp.test']],
])('allows %s through a proxy with allowTargets %j', async (url, allow) => {
  await expect(check(url, allow)).resolves.toBeUndefined()
})

it.each([
  ['https://private.test', 'a private, local or reserved address'],
  ['http://10.0.0.7', 'a private, local or reserved address'],
  ['https://[fd00::1]', 'a private, local or reserved address'],
  ['https://unknown.test', 'cannot be resolved on this machine'],
  ['https://hooks.slack.com.unknown.test', 'cannot be resolved on this machine'],
  ['http://public.test', 'does not use HTTPS'],
])('blocks %s through a proxy', async (url, reason) => {
  await expect(check(url)).rejects.toThrow(new RegExp(`${reason}.*alerts.allowTargets`))
})
