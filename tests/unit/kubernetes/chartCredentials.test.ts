// @module-tag slow

import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { credentialsWithValues, objectWith } from '../../support/generators/chartSettings'
import { stored } from '../../support/redactedText'

const halves = JSON.parse(String(gunzipSync(readFileSync('tests/fixtures/credentials/chart-names.json.gz'))))

function sealedShare(items): number {
  const isSealed = (object) => stored(object, `/registry/${object.kind.toLowerCase()}s/shop/web`).includes('redacted, ')
  return items.map(objectWith).filter(isSealed).length / items.length
}

it.each(['development', 'heldBack'])('seals the credentials of the %s charts, and keeps their settings', (half) => {
  const { credentials, settings } = halves[half]
  expect(sealedShare(credentialsWithValues(credentials))).toBeGreaterThanOrEqual(0.98)
  expect(sealedShare(settings)).toBeLessThanOrEqual(0.01)
})
