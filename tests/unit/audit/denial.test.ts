// @module-tag slow

import { expect, it } from 'vitest'
import { denialOf } from '@/lib/audit/denial'
import { requestOf } from '@/lib/audit/requestOf'
import { packRequests, unpackRequests } from '@/lib/store/audit/requestPage'
import { readRecording } from '../../support/history/situationRecording'

it('stores what denied each request of a real API server', () => {
  const denied = readRecording()
    .audit.flatMap((event) => requestOf(event) ?? [])
    .filter(({ denial }) => denial !== '')
    .sort((a, b) => a.atMs + a.tookMs - b.atMs - b.tookMs)
  const firstMs = denied[0].atMs + denied[0].tookMs
  const { ids, packed } = packRequests(denied, firstMs)
  const stored = unpackRequests(ids, packed, firstMs).map(({ code, denial }) => `${code} ${denial}`)
  expect([...new Set(stored)].sort()).toEqual([
    '403 Authorization',
    '403 LimitRange',
    '403 NamespaceTerminating',
    '403 PodSecurity restricted:latest',
    '403 ResourceQuota compute',
    '422 ValidatingAdmissionPolicy team-label',
    '429 PodDisruptionBudget db',
    '500 FailedWebhook certs.example.com',
    '500 FailedWebhook podguard.example.com',
  ])
})

it.each([
  [400, 'admission webhook "policy.example.com" denied the request: hunter2 is weak', 'Webhook policy.example.com'],
  [422, 'Secret "db" is invalid: data[password]: Invalid value: "hunter2"', ''],
  [429, 'storage is (re)initializing', ''],
])('keeps no value from the message of a %i response', (code, message, expected) => {
  expect(denialOf({ code, message })).toBe(expected)
})
