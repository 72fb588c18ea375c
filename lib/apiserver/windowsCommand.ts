import { existsSync } from 'node:fs'
import { win32 } from 'node:path'

export interface Invocation {
  readonly command: string
  readonly args: readonly string[]
  /** The arguments are already quoted. */
  readonly isVerbatim?: boolean
}

/** Finds a program through PATHEXT, as kubectl does. By itself, Node.js starts only `.exe` and `.com` files. */
export function windowsCommand(
  { command, args }: Invocation,
  env: Readonly<Record<string, string | undefined>>,
  exists: (path: string) => boolean = existsSync,
): Invocation {
  const listOf = (text: string) => text.replaceAll('"', '').split(';').filter(Boolean)
  const extensions = [...(win32.extname(command) ? [''] : []), ...listOf(env.PATHEXT || '.COM;.EXE;.BAT;.CMD')]
  const folders = listOf(env.PATH ?? '').filter(win32.isAbsolute)
  const stems = win32.isAbsolute(command) ? [command] : folders.map((folder) => win32.join(folder, command))
  const found = stems.flatMap((stem) => extensions.map((extension) => stem + extension)).find((path) => exists(path))
  if (found === undefined || !/\.(bat|cmd)$/i.test(found)) return { command: found ?? command, args }
  const line = [found, ...args].map(quoted).join(' ')
  return { command: env.ComSpec ?? 'cmd.exe', args: ['/d', '/s', '/c', `"${line}"`], isVerbatim: true }
}

/** Quotes keep cmd.exe from interpreting `&` and `|`. Backslashes before a quote are doubled for the final program. */
function quoted(text: string): string {
  if (/^[\w.:/\\@-]+$/.test(text)) return text
  return `"${text.replace(/(\\+)(?="|$)/g, '$1$1').replaceAll('"', '""')}"`
}
