import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

export interface Account {
  readonly uid?: number
  readonly gid?: number
}

const client = `
  const response = await fetch(process.argv[1], JSON.parse(process.argv[2]))
  const { status, headers } = response
  console.log(JSON.stringify({ status, cookie: headers.get('set-cookie')?.split(';')[0], text: await response.text() }))
`

/** Sends a request from a process of that account. Only root can name another account than its own. */
export async function requestAs(account: Account, url: string, init: RequestInit = {}) {
  const args = ['--input-type=module', '--eval', client, url, JSON.stringify(init)]
  const { stdout } = await promisify(execFile)(process.execPath, args, { ...account, cwd: '/', env: {} })
  return JSON.parse(stdout) as { status: number; cookie?: string; text: string }
}
