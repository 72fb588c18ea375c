import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { packagesOf } from './lockedPackages.mjs'
import { at } from './project.mjs'

/** Tailwind is a build tool, but its base styles are copied into the web UI. */
const bundledBuildTools = ['node_modules/tailwindcss']
const licenseFile = /(^|[\\/])(licen[cs]e|notice|copying)(-\w+)?(\.md|\.txt)?$/i

/**
 * Returns the license notices for the code and fonts in the package. Every runtime package is listed,
 * so the result does not depend on what the bundler kept. Packages for a single platform are never included.
 */
export function thirdPartyNotices() {
  /** @type {Map<string, Set<string>>} */
  const packagesByText = new Map()
  for (const [path, { dev, os }] of Object.entries(packagesOf('package-lock.json'))) {
    if (((dev || os) && !bundledBuildTools.includes(path)) || !existsSync(at(path))) continue
    const { name, version, license } = JSON.parse(readFileSync(at(path, 'package.json'), 'utf8'))
    const texts = licenseTexts(path)
    if (texts.length === 0)
      texts.push(`The package has no license file. Its declared license is ${license ?? 'unknown'}.`)
    for (const text of texts)
      packagesByText.set(text, (packagesByText.get(text) ?? new Set()).add(`${name} ${version}`))
  }
  return [
    'etcdscope may contain code or fonts from the following packages, under these licenses.',
    ...[...packagesByText].map(([text, names]) => `${[...names].join('\n')}\n\n${text}`),
  ].join(`\n\n${'='.repeat(80)}\n\n`)
}

/**
 * Subfolders are searched too, because packages such as Next.js contain copies of other packages.
 *
 * @param {string} path
 */
function licenseTexts(path) {
  return readdirSync(at(path), { recursive: true, encoding: 'utf8' })
    .filter((file) => licenseFile.test(file) && !file.includes('node_modules') && statSync(at(path, file)).isFile())
    .sort()
    .map((file) => readFileSync(at(path, file), 'utf8').trim())
}
