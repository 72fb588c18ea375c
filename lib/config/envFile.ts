import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { badSetting } from './badSetting'
import type { Environment } from './environment'
import { readTextFile } from './file/namedFile'

/**
 * The `.env` file of the working directory. Only etcdscope's own variables are applied, so that a file for another
 * program cannot affect Node or etcd. The process environment takes precedence.
 */
export interface EnvFile {
  /** The process environment with the etcdscope variables from the file. */
  readonly env: Environment
  /** The file's other variables. Settings such as `passwordEnv` can refer to them. */
  readonly others: Environment
  /** The names of the applied variables, for the startup log. */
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
 * Parses `NAME=value` lines like a shell. Node's `parseEnv` is unsuitable: it ends a value at any `#`, which truncates
 * passwords, and it merges a line without `=` into the next. Throws BAD_SETTING with the line number, but not its
 * contents.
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
    // A quoted value, such as a certificate, can span several lines.
    let value = rest.slice(1)
    let end = closingQuoteIndex(value, quote)
    while (end === -1 && index + 1 < lines.length) {
      value += `\n${lines[++index] ?? ''}`
      end = closingQuoteIndex(value, quote)
    }
    if (end === -1) throw badSetting(at, `${at} has a quote that is not closed.`)
    if (!/^\s*(#.*)?$/.test(value.slice(end + 1)))
      throw badSetting(at, `${at} has unexpected text after the closing quote.`)
    const inner = value.slice(0, end)
    found.push([name, quote === '"' ? inner.replace(/\\(["\\$`])/g, '$1') : inner])
  }
  return found
}

/** Returns the index of the closing quote, or -1. In double quotes, a backslash escapes the next character. */
function closingQuoteIndex(value: string, quote: string): number {
  for (let at = 0; at < value.length; at++) {
    if (value[at] === '\\' && quote === '"') at++
    else if (value[at] === quote) return at
  }
  return -1
}
