import { expect, it } from 'vitest'
import { StatusError } from '@/lib/apiserver/callFailure'
import { causeOf } from '@/lib/apiserver/failureCause'

const causeFor = (status: number, message: string) =>
  causeOf(new StatusError('/api/v1/x', status, JSON.stringify({ kind: 'Status', message })))

const refused =
  'conversion webhook for example.com/v1, Kind=Widget failed: Post "https://127.0.0.1:12445/convert?timeout=30s": dial tcp 127.0.0.1:12445: connect: connection refused'

it.each([
  // These are responses of Kubernetes 1.34.3.
  [
    500,
    'Internal error occurred: unable to transform key "/registry/secrets/default/retired-key": identity transformer tried to read encrypted data',
    { reason: 'decryption', key: '/registry/secrets/default/retired-key' },
  ],
  [500, 'illegal base64 data at input byte 3', { reason: 'decoding' }],
  [500, refused, { reason: 'conversion', webhook: '127.0.0.1:12445' }],
  [
    429,
    `storage is (re)initializing: failed to list example.com/v2, Kind=Widget: ${refused}`,
    { reason: 'conversion', webhook: '127.0.0.1:12445' },
  ],
  [429, 'storage is (re)initializing', { reason: 'server-error', status: 429 }],
  [504, 'Timeout: Too large resource version: 217, current: 212', { reason: 'server-error', status: 504 }],
  // These have the forms of public reports.
  [
    500,
    'StorageError: corrupt object, Code: 7, Key: /registry/secrets/a/b, ResourceVersion: 0, AdditionalErrorMsg: data from the storage is not transformable revision=0: no matching prefix found',
    { reason: 'decryption', key: '/registry/secrets/a/b' },
  ],
  [
    500,
    'conversion webhook for cert-manager.io/v1alpha2, Kind=Certificate failed: service "cert-manager-webhook" not found',
    { reason: 'conversion', webhook: 'cert-manager-webhook' },
  ],
  [500, 'request to convert CR from an invalid group/version: example.com/v1alpha1', { reason: 'conversion' }],
  [500, 'etcdserver: request timed out', { reason: 'server-error', status: 500 }],
  [403, 'secrets is forbidden', { reason: 'forbidden' }],
])('classifies status %i with %s', (status, message, cause) => {
  expect(causeFor(status, message)).toEqual(cause)
})

it('recognizes the plain text of flow control', () => {
  const error = new StatusError('/api/v1/pods', 429, 'Too many requests, please try again later.\n')
  expect(causeOf(error)).toEqual({ reason: 'flow-control' })
})

it.each([
  'conversion webhook for a/v1, Kind=A failed: Post "https://user:hunter2@hook.example/hunter2?token=hunter2": EOF',
  `Object 'Kind' is missing in '{"data":{"password":"hunter2"}}'`,
  'unable to transform key "password hunter2": no matching key',
])('keeps no credential or value from %s', (message) => {
  const error = new StatusError('/api/v1/x', 500, JSON.stringify({ message }))
  expect(JSON.stringify([causeOf(error), error, error.message, error.stack])).not.toContain('hunter2')
})
