import { readFileSync, writeFileSync } from 'node:fs'

/** The tarball is built and contains its libraries, so npm must not act on these keys when it installs it. */
export const packedNames = { dependencies: 'inlinedDependencies', prepare: 'prepared' }

/**
 * npm cannot pack a different package.json, so the keys are renamed in place while `npm pack` runs.
 *
 * @param {string} manifest
 * @param {'tarball' | 'checkout'} purpose
 */
export function adaptManifest(manifest, purpose) {
  const before = readFileSync(manifest, 'utf8')
  let after = before
  for (const names of Object.entries(packedNames)) {
    const [from, to] = purpose === 'tarball' ? names : names.toReversed()
    after = after.replace(`"${from}":`, `"${to}":`)
  }
  if (after !== before) writeFileSync(manifest, after)
}
