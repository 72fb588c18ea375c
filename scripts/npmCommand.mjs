import { existsSync } from 'node:fs'
import { posix, win32 } from 'node:path'

/**
 * Returns the command that runs npm with the current Node.js. npm's script is found through `npm_execpath`, or next to
 * Node.js. The fallback is `npm` in PATH, which on Windows is a batch file and needs a shell.
 *
 * @param {{ execPath: string, npmExecPath?: string | undefined, platform: string, exists: (path: string) => boolean }} from
 * @returns {{ command: string, args: string[], shell: boolean }}
 */
export function npmCommand({ execPath, npmExecPath, platform, exists }) {
  const isWindows = platform === 'win32'
  const { dirname, join } = isWindows ? win32 : posix
  const bundled = join(dirname(execPath), isWindows ? 'node_modules' : '../lib/node_modules', 'npm/bin/npm-cli.js')
  // yarn and pnpm also set `npm_execpath`, but take different arguments.
  const named = npmExecPath !== undefined && /[\\/]npm-cli\.js$/.test(npmExecPath) ? [npmExecPath] : []
  const script = [...named, bundled].find(exists)
  if (script !== undefined) return { command: execPath, args: [script], shell: false }
  return { command: 'npm', args: [], shell: isWindows }
}

export function ownNpm() {
  const { execPath, platform, env } = process
  return npmCommand({ execPath, npmExecPath: env.npm_execpath, platform, exists: existsSync })
}
