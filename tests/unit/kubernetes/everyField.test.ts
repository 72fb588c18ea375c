import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { decodeObject } from '@/lib/kubernetes/decode/decodeObject'

/** Kubernetes' own compatibility data, from `testdata/HEAD` of kubernetes/api v0.38.0 (Apache-2.0). Every field is set. */
const objects: Record<string, { stored: string; served: object }> = JSON.parse(
  gunzipSync(readFileSync(new URL('../../fixtures/kubernetes/everyField.json.gz', import.meta.url))).toString(),
)

it.each(Object.entries(objects))('decodes every field of %s in Kubernetes 1.38', (_, { stored, served }) => {
  expect(decodeObject(Buffer.from(stored, 'base64'))).toEqual({ object: served, undecoded: '' })
})
