import { type BigIntStats, fstatSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Environment, readText } from '../config/environment'
import { provableUid } from '../http/socketOwner'

/** Hands the owner's link to the terminal and the browser, without showing it to other accounts (ADR 0130). */

/** False if the socket cannot identify the owner's browser. Under WSL, that browser is a Windows program. */
export function recognizesBrowser(env: Environment): boolean {
  return provableUid() !== null && readText(env, 'WSL_DISTRO_NAME') === null
}

/**
 * Whether the log may have the link. A terminal and systemd's journal, which is a socket, always get it. A pipe can end
 * in a public file, so it gets the link only if the owner cannot do without it.
 */
export function mayLogLink(
  isNeeded: boolean,
  // Without `bigint`, a pipe's result breaks the resolution of symbolic links in the next import.
  output: Pick<BigIntStats, 'isFile' | 'isFIFO' | 'mode'> = fstatSync(1, { bigint: true }),
): boolean {
  if (output.isFile()) return (output.mode & 0o044n) === 0n
  return isNeeded || !output.isFIFO()
}

/** Writes a private page that redirects to the link, because every account can read the arguments of a browser. */
export function writeRedirectFile(dataDir: string, link: string): string {
  const path = join(dataDir, 'open.html')
  const href = link.replace(/[&"<>]/g, (character) => `&#${character.charCodeAt(0)};`)
  const page = `<!doctype html>
<meta charset="utf-8">
<meta http-equiv="refresh" content="0;url=${href}">
<title>etcdscope</title>
<a href="${href}">Open etcdscope</a>
`
  rmSync(path, { force: true })
  writeFileSync(path, page, { mode: 0o600, flag: 'wx' })
  return path
}
