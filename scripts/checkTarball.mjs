import { createReadStream, existsSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { json } from 'node:stream/consumers'
import { createGunzip } from 'node:zlib'
import { extract } from 'tar-stream'
import { adaptManifest, packedNames } from './packedManifest.mjs'
import { main, ScriptError } from './runStep.mjs'

/**
 * The `postpack` script. It restores package.json, and deletes a wrong tarball. Any other command in the same clone
 * restores package.json too, and can do so before npm has read it.
 */

/** `assemblePackage` writes the notices last. */
const requiredFiles = ['bundle/dist/etcdscope.js', 'bundle/.next/BUILD_ID', 'bundle/THIRD_PARTY_NOTICES.txt']

/** Returns what is wrong with the tarball, or null. */
async function faultOf(tarball) {
  const missing = new Set(requiredFiles)
  for await (const entry of createReadStream(tarball).pipe(createGunzip()).pipe(extract())) {
    const name = entry.header.name.replace(/^package\//, '')
    missing.delete(name)
    const manifest = name === 'package.json' ? await json(entry) : null
    entry.resume()
    if (manifest === null) continue
    const kept = Object.keys(packedNames).find((key) => key in manifest || key in manifest.scripts)
    if (kept !== undefined) return `its package.json still has "${kept}"`
  }
  return missing.size === 0 ? null : `it lacks ${[...missing].join(', ')}`
}

await main(async () => {
  const { env } = process
  adaptManifest('package.json', 'checkout')
  if (env.npm_command === 'publish')
    throw new ScriptError('A clone cannot be published. Run `npm pack`, and publish its tarball.')
  if (env.npm_config_dry_run === 'true') return
  const name = `${env.npm_package_name}-${env.npm_package_version}.tgz`
  const tarball = resolve(env.INIT_CWD ?? '', env.npm_config_pack_destination ?? '', name)
  if (!existsSync(tarball))
    throw new ScriptError(`${tarball} was not found, so it was not checked. Name its folder with --pack-destination.`)
  const fault = await faultOf(tarball)
  if (fault === null) return
  rmSync(tarball)
  throw new ScriptError(
    `${name} was deleted, because ${fault}. Run \`npm pack\` again while no other command runs in this clone.`,
  )
})
