import { readFileSync, writeFileSync } from 'node:fs'

/**
 * The tarball already contains its libraries, so npm must not install them again. npm cannot pack a different
 * package.json, so the field has another name while `npm pack` runs.
 *
 * @param {string} manifest
 * @param {'dependencies' | 'inlinedDependencies'} field
 */
export function listLibrariesAs(manifest, field) {
  const before = readFileSync(manifest, 'utf8')
  const after = before.replace(/"(dependencies|inlinedDependencies)":/, `"${field}":`)
  if (after !== before) writeFileSync(manifest, after)
}
