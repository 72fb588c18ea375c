import { expect, it } from 'vitest'
import { fitEvidence } from '@/lib/alerts/notify/message/fitEvidence'
import { bodyText, messageText } from '@/lib/alerts/notify/message/messageText'
import { shortenProse } from '@/lib/alerts/notify/message/shorten'
import { alertOf, deliveryOf } from './messageFixture'
import { fakeChannel } from './notifyFixture'

const prose = 'The disk of m1 took 2.5 s. It was full.'
const quotation = 'm2 logged: dial failed (tls: x509: certificate has expired).'

it.each([
  [prose, false, 10, prose],
  [prose, false, 9, 'The disk of m1 took 2.5 s.'],
  [prose, false, 6, undefined],
  [quotation, true, 7, 'm2 logged: … x509: certificate has expired.'],
  [quotation, true, 5, undefined],
])('fits "%s" (quotation: %s) into %i words without half a sentence', (text, isQuotation, room, expected) => {
  expect(fitEvidence(text, room, isQuotation)).toBe(expected)
})

it('cuts a text for a service after a sentence', () => {
  expect(shortenProse(prose, 35)).toBe('The disk of m1 took 2.5 s. …')
})

it('keeps what is wrong in a title with long names, and the names in the text', () => {
  const names = [11, 12].map((host) => `ip-10-0-1-${host}.eu-central-1.compute.internal`)
  const summary = `production-eu-central: ${names.join(' and ')} are down`
  const alert = alertOf('a', { rule: 'etcdIncident', cluster: 'production-eu-central', summary })
  const message = messageText(fakeChannel('chat'), deliveryOf([alert]))
  expect(message.title).toMatch(/ ip-10-0-1-11\S+ and ip-10-0-1-12\S+ are down$/)
  expect(message.title.length).toBeLessThanOrEqual(90)
  expect(bodyText(message)).toContain(names.join(' and '))
})
