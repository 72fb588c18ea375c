import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { at, projectDir } from './project.mjs'

/** Hashes the contents of files and directories. A build step is skipped if the hash of its inputs is unchanged. */
export function inputsHash(paths) {
  const hash = createHash('sha256')
  hash.update(`node ${process.versions.modules} ${process.platform} ${process.arch}\n`)
  for (const path of paths) addPath(hash, at(path))
  return hash.digest('hex')
}

function addPath(hash, path) {
  if (!existsSync(path)) return
  if (statSync(path).isDirectory()) {
    for (const name of readdirSync(path).sort()) addPath(hash, join(path, name))
    return
  }
  hash.update(`${relative(projectDir, path).split(sep).join('/')}\0`)
  hash.update(createHash('sha256').update(readFileSync(path)).digest())
}

/** True if the stamp file, which the last successful build wrote, contains this hash. */
export function isFresh(stamp, hash) {
  return existsSync(at(stamp)) && readFileSync(at(stamp), 'utf8') === hash
}

export function writeStamp(stamp, hash) {
  mkdirSync(dirname(at(stamp)), { recursive: true })
  writeFileSync(at(stamp), hash)
}
