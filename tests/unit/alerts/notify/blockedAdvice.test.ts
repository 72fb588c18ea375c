import { expect, it } from 'vitest'
import { compilePolicy, policyOf } from '@/lib/alerts/notify/network/addressRules'
import { checkedAddresses } from '@/lib/alerts/notify/network/checkedTarget'

const onlyList = /An admin can add it to alerts\.allowTargets\.$/

// The addresses are only checked. Nothing is resolved or contacted.
it.each([
  ['10.1.2.3', {}, {}, /select "Allow a private address" in the channel, or add it/],
  ['10.1.2.3', { id: 'settings-hook' }, {}, /set allowPrivateAddress: true in the channel, or add it/],
  ['10.1.2.3', {}, { forbidPrivateTargets: true }, onlyList],
  ['192.0.2.1', {}, {}, onlyList],
  ['192.0.2.1', { allowPrivateAddress: true }, {}, onlyList],
])('offers only the settings that would allow %s for %j with %j', async (address, channel, settings, advice) => {
  const check = compilePolicy(policyOf({ allowTargets: [], ...settings }, channel))
  await expect(checkedAddresses(address, check, async () => [])).rejects.toThrow(advice)
})
