import { existsSync } from 'node:fs'
import { firstInstall } from './firstInstall.mjs'
import { isFresh, writeStamp } from './inputsHash.mjs'
import { matchesLock, packagesOf } from './lockedPackages.mjs'
import { ownNpm } from './npmCommand.mjs'
import { at, projectDir } from './project.mjs'
import { repairableStep } from './repairableStep.mjs'
import { printLine, quietEnv, runRequiredStep, StepError } from './runStep.mjs'

const stamp = 'node_modules/.etcdscope-install'

/**
 * Installs the npm packages if they differ from the lock file or were installed for another platform.
 *
 * @param {{ testTools: boolean }} options Without `testTools`, the first installation omits linters and test tools.
 */
export async function ensureInstalled(options) {
  const platform = `${process.platform} ${process.arch}`
  // npm's list can name a package that is absent, as after a deletion or in a hard-linked copy of node_modules.
  const listed = Object.entries(packagesOf('node_modules/.package-lock.json'))
  const installed = Object.fromEntries(listed.filter(([path]) => existsSync(at(path))))
  const matches = existsSync(at('node_modules')) && matchesLock(packagesOf('package-lock.json'), installed, options)
  // Matching packages without a stamp file were installed by the user, and are kept.
  const isCurrent = matches && (isFresh(stamp, platform) || !existsSync(at(stamp)))
  // npm keeps every package that has its package.json, even if the other files were never unpacked.
  await repairableStep({ name: 'packages', isCurrent, leftovers: ['node_modules', '.cache/install'] }, () =>
    install(options),
  )
  if (!isFresh(stamp, platform)) writeStamp(stamp, platform)
}

/** @param {{ testTools: boolean }} options */
async function install(options) {
  if (existsSync(at('node_modules'))) return installIn(projectDir)
  try {
    await firstInstall(installIn, options)
  } catch (error) {
    if (error instanceof StepError && error.wasCutShort) throw error
    // A registry is free to keep its packages at other addresses than the usual ones.
    printLine('The direct download failed. npm will now ask the registry for the address of each package.')
    await installIn(projectDir)
  }
}

/**
 * @param {string} cwd
 * @param {string[]} [moreFlags]
 */
async function installIn(cwd, moreFlags = []) {
  const { command, args, shell } = ownNpm()
  const flags = [
    // Unlike `npm ci`, `npm install --no-save` keeps the packages that are already correct.
    '--no-save',
    '--include=dev',
    // No dependency needs its install script, and our own `prepare` script would call this function again.
    '--ignore-scripts',
    // An enclosing npm command passes its flags on through the environment.
    '--global=false',
    '--dry-run=false',
    '--no-audit',
    '--no-fund',
    '--loglevel=error',
    ...moreFlags,
  ]
  const options = { cwd, env: { ...quietEnv, CI: 'true' }, shell }
  await runRequiredStep('Installing npm packages', command, [...args, 'install', ...flags], options)
}
