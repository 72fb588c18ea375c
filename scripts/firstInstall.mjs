import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildTools, placeholderHost, withAddresses } from './lockedPackages.mjs'
import { ownNpm } from './npmCommand.mjs'
import { at } from './project.mjs'
import { runStep } from './runStep.mjs'

const readJson = (/** @type {string} */ file) => JSON.parse(readFileSync(at(file), 'utf8'))

/**
 * Creates node_modules from a copy of the lock file that has the address of each package. Without addresses, npm first
 * downloads the description of every version of every package. npm checks the locked hashes in both cases.
 *
 * @param {(folder: string, flags: string[]) => Promise<void>} installIn
 * @param {{ testTools: boolean }} options
 */
export async function firstInstall(installIn, { testTools }) {
  const folder = at('.cache/install', String(process.pid))
  mkdirSync(folder, { recursive: true })
  try {
    const manifest = readJson('package.json')
    if (!testTools) {
      const tools = Object.entries(manifest.devDependencies).filter(([name]) => buildTools.includes(name))
      manifest.devDependencies = Object.fromEntries(tools)
    }
    writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest))
    if (existsSync(at('.npmrc'))) copyFileSync(at('.npmrc'), join(folder, '.npmrc'))
    const lock = readJson('package-lock.json')
    lock.packages = withAddresses(lock.packages, await registriesOf(folder))
    writeFileSync(join(folder, 'package-lock.json'), JSON.stringify(lock))
    await installIn(folder, [`--replace-registry-host=${placeholderHost}`])
    renameSync(join(folder, 'node_modules'), at('node_modules'))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/**
 * Reads npm's registries by the name of their setting. npm masks an address that has a password or a token, which is
 * null here. Its JSON output would omit that setting altogether.
 *
 * @param {string} cwd
 */
async function registriesOf(cwd) {
  const { command, args, shell } = ownNpm()
  const flags = ['--long', '--json=false', '--global=false', '--loglevel=error', '--no-update-notifier']
  const { output } = await runStep(command, [...args, 'config', 'list', ...flags], { cwd, shell, quiet: true })
  const settings = [...output.matchAll(/^((?:@\S+:)?registry) = (?:"(.*)")?/gm)]
  return Object.fromEntries(settings.map(([, name, url]) => [name, url && !url.includes('***') ? url : null]))
}
