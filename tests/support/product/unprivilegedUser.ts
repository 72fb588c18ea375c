import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { homedir } from 'node:os'
import path from 'node:path'

/** A user who has Node and git, but neither etcd nor `apt-get`. The user is not root, even if the tests run as root. */
export interface UnprivilegedUser {
  /** The `uid` and `gid` options that make `spawn` run a command as this user. */
  readonly identity: { readonly uid?: number; readonly gid?: number }
  readonly env: { readonly PATH: string; readonly HOME: string }
}

/** Debian's `nobody`. */
const nobody = { uid: 65_534, gid: 65_534 }
const hiddenPrograms = ['apt-get', 'etcd', 'etcdctl']

/** Creates the user's home and PATH in `folder`, and makes the user the owner of the folder. */
export function createUnprivilegedUser(folder: string): UnprivilegedUser {
  const bin = path.join(folder, 'bin')
  const home = path.join(folder, 'home')
  mkdirSync(bin)
  mkdirSync(home)
  const taken = new Set(hiddenPrograms)
  for (const directory of (process.env.PATH ?? '').split(path.delimiter).filter((one) => existsSync(one))) {
    for (const name of readdirSync(directory)) {
      // As in a PATH lookup, the first match wins.
      if (!taken.has(name)) symlinkSync(path.join(directory, name), path.join(bin, name))
      taken.add(name)
    }
  }
  // The user needs this machine's registry settings.
  const npmrc = path.join(homedir(), '.npmrc')
  if (existsSync(npmrc)) copyFileSync(npmrc, path.join(home, '.npmrc'))
  const isRoot = process.getuid?.() === 0
  if (isRoot) execFileSync('chown', ['-R', '-h', `${nobody.uid}:${nobody.gid}`, folder])
  return { identity: isRoot ? nobody : {}, env: { PATH: bin, HOME: home } }
}
