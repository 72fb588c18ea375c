import { existsSync } from 'node:fs'
import { isFresh, writeStamp } from './inputsHash.mjs'
import { matchesLock, packagesOf } from './lockedPackages.mjs'
import { ownNpm } from './npmCommand.mjs'
import { at, projectDir } from './project.mjs'
import { repairableStep } from './repairableStep.mjs'
import { quietEnv, runRequiredStep } from './runStep.mjs'

const stamp = 'node_modules/.etcdscope-install'

/** Installs the npm packages if they differ from the lock file or were installed for another platform. */
export async function ensureInstalled() {
  const platform = `${process.platform} ${process.arch}`
  // npm's list can name a package that is absent, as after a deletion or in a hard-linked copy of node_modules.
  const listed = Object.entries(packagesOf('node_modules/.package-lock.json'))
  const installed = Object.fromEntries(listed.filter(([path]) => existsSync(at(path))))
  const matches = existsSync(at('node_modules')) && matchesLock(packagesOf('package-lock.json'), installed)
  // Matching packages without a stamp file were installed by the user, and are kept.
  const isCurrent = matches && (isFresh(stamp, platform) || !existsSync(at(stamp)))
  // npm keeps every package that has its package.json, even if the other files were never unpacked.
  await repairableStep({ name: 'packages', isCurrent, leftovers: ['node_modules'] }, install)
  if (!isFresh(stamp, platform)) writeStamp(stamp, platform)
}

async function install() {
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
  ]
  const options = { cwd: projectDir, env: { ...quietEnv, CI: 'true' }, shell }
  await runRequiredStep('Installing npm packages', command, [...args, 'install', ...flags], options)
}
