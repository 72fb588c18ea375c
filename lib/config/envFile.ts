import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { badSetting } from './badSetting'
import type { Environment } from './environment'
import { readTextFile } from './namedFile'

/**
 * The `.env` file of the working folder. Its names are settings of etcdscope only: one that lies there for another
 * program must not change how node or etcd run. What the real environment has set wins.
 */
export interface EnvFile {
  /** The environment with what the file adds of names that etcdscope knows. */
  readonly env: Environment
  /** All else in it, for settings that name a variable themselves, as `passwordEnv` does. */
  readonly others: Environment
  /** The names that it set, for the start's log. */
  readonly used: readonly string[]
}

const known = /^(ETCDCTL_\w+|ETCDSCOPE_\w+|ETCD_BIN|DATABASE_URL|PORT|HOST)$/

export function readEnvFile(env: Environment, cwd: string): EnvFile {
  const path = join(cwd, '.env')
  if (!existsSync(path)) return { env, others: {}, used: [] }
  const variables = parseEnvText(readTextFile({ subject: 'The working directory', path }, cwd))
  const missing = variables.filter(([name]) => (env[name] ?? '').trim() === '')
  const [ours, others] = [true, false].map((isOurs) => missing.filter(([name]) => known.test(name) === isOurs))
  return {
    env: { ...env, ...Object.fromEntries(ours ?? []) },
    others: Object.fromEntries(others ?? []),
    used: [...new Set((ours ?? []).map(([name]) => name))],
  }
}

/**
 * `NAME=value` lines as a shell reads them. node's own `parseEnv` ends a value at any `#`, which cuts passwords, and
 * lets one line without `=` swallow the next. Rejects with BAD_SETTING naming the line, never what it holds.
 */
export function parseEnvText(text: string): [name: string, value: string][] {
  const lines = text.split(/\r\n?|\n/)
  const found: [string, string][] = []
  for (let index = 0; index < lines.length; index++) {
    const line = (lines[index] ?? '').trim()
    if (line === '' || line.startsWith('#')) continue
    const at = `.env line ${index + 1}`
    const [, name, rest] = /^(?:export\s+|set\s+|\$env:)?([A-Za-z_][\w.-]*)\s*=\s*(.*)$/i.exec(line) ?? []
    if (name === undefined || rest === undefined) throw badSetting(at, `${at} is not NAME=value.`)
    const quote = /^["'`]/.exec(rest)?.[0]
    if (quote === undefined) {
      found.push([name, rest.replace(/(^|\s+)#.*$/, '')])
      continue
    }
    // A quoted value may go on over lines, as pasted certificates do.
    let value = rest.slice(1)
    let end = endOf(value, quote)
    while (end === -1 && index + 1 < lines.length) {
      value += `\n${lines[++index] ?? ''}`
      end = endOf(value, quote)
    }
    if (end === -1) throw badSetting(at, `${at} has a quote that is not closed.`)
    if (!/^\s*(#.*)?$/.test(value.slice(end + 1)))
      throw badSetting(at, `${at} has unexpected text after the closing quote.`)
    const inner = value.slice(0, end)
    found.push([name, quote === '"' ? inner.replace(/\\(["\\$`])/g, '$1') : inner])
  }
  return found
}

/** Where the quote closes; in double quotes a backslash takes the next character out. */
function endOf(value: string, quote: string): number {
  for (let at = 0; at < value.length; at++) {
    if (value[at] === '\\' && quote === '"') at++
    else if (value[at] === quote) return at
  }
  return -1
}
